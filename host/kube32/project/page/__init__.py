"""The fields `page` and `layout` of devices.yaml, and what a project's page shows."""
