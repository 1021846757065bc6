"""What keeps a project running when a deploy cannot create its new version.

`store` and `modules` refuse beforehand what the control plane cannot hold, and `restore` undoes a program's stop.
"""
