"""Deploys, lists and removes projects (docs/reference/projects.md).

`planning` compares what a project wants with the cluster's `inventory` and makes a `plan`, and
`sequence` turns that into `actions`, which `deploying` prints or runs. `workflow` does all this under `lock`.
A new check that needs the cluster belongs in `planning._make`.
"""
