"""Kubernetes, fleets and Linux guests on this computer, for tests, benchmarks and demos."""
