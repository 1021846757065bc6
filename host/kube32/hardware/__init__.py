"""The simulated board of a Python node: the results that the firmware's drivers give, without the parts between."""
