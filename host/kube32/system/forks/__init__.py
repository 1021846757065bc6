"""Starts Python programs as forks of one server that has already imported their modules.

`client` is the caller's side, `server` is the process that forks, and `child` prepares a forked process.
"""
