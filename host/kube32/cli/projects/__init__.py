"""A project as one thing: its plan, deployment, list and removal (docs/guide/projects.md)."""
