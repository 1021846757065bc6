"""How the objects of a rules file are recognized (docs/guide/rules.md)."""

LABEL = "kube32.io/rules"
"""Has the name of the rules, on each of their objects."""
SUMMARY_KEY = "rules.json"
"""The key of their ConfigMap that has the rules as they were written."""
