"""Deploys, lists and removes projects (docs/reference/projects.md).

`_folder` reads the files into `_wanted`, `planning` compares that with the `inventory` and makes a `plan`, and
`deploying` carries it out. `_deploy` runs the last two under `_lock`. A new check belongs in `planning._make`.
"""
