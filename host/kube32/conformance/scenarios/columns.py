"""What `kubectl get` prints for objects in each state, from data/columns.yaml."""

from kube32.conformance.request_lists import scenarios_of

SCENARIOS = scenarios_of("columns", "columns.yaml")
