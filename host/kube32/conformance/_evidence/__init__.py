"""The evidence behind a verdict: which nodes run each scenario, where its pods ran, and whether the nodes survived."""
