"""Generated projects on real clusters, judged by their recorded pin changes (docs/internals/testing.md#campaigns)."""
