"""Lists running rules, reads their logs, and starts and stops their sequences."""
