"""The folder of this user's clusters and USB links."""

import os
from pathlib import Path


def home() -> Path:
    """$KUBE32_HOME, by default ~/.kube32."""
    chosen = os.environ.get("KUBE32_HOME")
    return Path(chosen).expanduser().absolute() if chosen else Path.home() / ".kube32"
