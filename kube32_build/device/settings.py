"""The defaults and the secrets of the settings that a board is given."""

import os
from getpass import getpass

from kube32.console.errors import UserError

PLAIN_PORT = 6480


def wifi_password(network: str) -> str:
    """The password from KUBE32_WIFI_PASSWORD, else as the user types it. Raises UserError."""
    if (known := os.environ.get("KUBE32_WIFI_PASSWORD")) is not None:
        return known
    try:
        # From the terminal, also when standard input is something else.
        return getpass(f"Wi-Fi password for {network} (empty for an open network): ")
    except EOFError:
        raise UserError(
            "a Wi-Fi password is required; set KUBE32_WIFI_PASSWORD, or run this in a terminal"
        ) from None
