"""kairon-ui: a local web dashboard that acts with the rights of its user's kubeconfig."""
