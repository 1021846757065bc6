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


class _Anonymous(requests.Session):
    """Sends no credentials from .netrc, also after a redirect."""

    def __init__(self) -> None:
        super().__init__()
        self.auth = lambda request: request

    def rebuild_auth(self, prepared_request: requests.PreparedRequest, response: requests.Response) -> None:
        pass


def session(*, anonymous: bool = False) -> requests.Session:
    """The caller closes it."""
    made = _Anonymous() if anonymous else requests.Session()
    made.mount("https://", _SystemTrust())
    return made


def root_cause(error: BaseException) -> str:
    """The message of the innermost error, without the layers that requests and urllib3 add."""
    while inner := error.__cause__ or error.__context__:
        error = inner
    return (isinstance(error, OSError) and error.strerror) or str(error) or type(error).__name__
