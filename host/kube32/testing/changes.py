"""What a step does to a sensor."""

from collections.abc import Mapping

Change = Mapping[str, str] | bool
"""The values that a part measures, or whether it is plugged in."""
