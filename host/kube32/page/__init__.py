"""The page that a project's board serves to a phone. The module's source is in firmware/modules/page."""
