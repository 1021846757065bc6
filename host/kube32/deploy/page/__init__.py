"""Plans and deploys a project's page."""
