"""`kube32-cli test`: runs the steps of a project's test.yaml in temporary clusters."""
