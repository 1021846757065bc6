"""Deploys, lists and removes projects (docs/reference/projects.md).

`_folder` reads the files into `_wanted`, `planning` compares that with the `inventory` and makes a `plan`, and
`_sequence` turns that into `_actions`, which `deploying` prints or runs. `_deploy` does all this under `_lock`.
A new check belongs in `planning._make`.
"""
