"""Each rule of validation, each default and each warning, from data/admission.yaml."""

from kube32.conformance.request_lists import scenarios_of

SCENARIOS = scenarios_of("admission", "admission.yaml")
