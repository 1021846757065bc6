"""Prints results for `-o json`."""

import json
import sys
from typing import Any


def print_json(obj: Any) -> None:
    """Prints an object for `-o json`."""
    json.dump(obj, sys.stdout, indent=2)
    print()
