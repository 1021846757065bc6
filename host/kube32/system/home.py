"""The folders of this user's clusters, USB links and records."""

import os
from pathlib import Path


def home() -> Path:
    """$KUBE32_HOME, by default ~/.kube32."""
    chosen = os.environ.get("KUBE32_HOME")
    return Path(chosen).expanduser().absolute() if chosen else Path.home() / ".kube32"


def state_folder() -> Path:
    """Where the tools keep what this user has done to clusters, including those of other computers."""
    from platformdirs import user_state_path  # slow to import

    return user_state_path("kube32", appauthor=False)
