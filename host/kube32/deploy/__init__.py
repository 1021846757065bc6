"""Deploys, lists and removes projects (docs/reference/projects.md).

`folder` reads the files into `wanted`, `planning` compares that with the `inventory` and makes a `plan`, and
`sequence` turns that into `actions`, which `deploying` prints or runs. `workflow` does all this under `lock`.
A new check belongs in `planning._make`.
"""
