"""The model of what fits on a board: `offers` of a board or a Node, `needs` of a pod, and `fit` to compare them."""
