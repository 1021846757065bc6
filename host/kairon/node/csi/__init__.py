"""A client of third-party CSI node plugins."""
