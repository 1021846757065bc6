"""HTTPS downloads that also trust the system's CAs, such as that of a company's proxy."""

import ssl
from typing import Any

import requests


class _SystemTrust(requests.adapters.HTTPAdapter):
    def build_connection_pool_key_attributes(
        self, request: requests.PreparedRequest, verify: bool | str, cert: Any = None
    ) -> Any:
        host, pool = super().build_connection_pool_key_attributes(request, verify, cert)
        if verify is True:  # otherwise REQUESTS_CA_BUNDLE names the only CAs
            context = ssl.create_default_context()
            # Some Pythons on macOS have no CAs.
            context.load_verify_locations(requests.utils.DEFAULT_CA_BUNDLE_PATH)
            pool["ssl_context"] = context
        return host, pool


def session() -> requests.Session:
    """The caller closes it."""
    made = requests.Session()
    made.mount("https://", _SystemTrust())
    return made
