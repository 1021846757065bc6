"""Makes OpenSSL load the system's root certificates on demand, in all processes that tests start.

Parsing the whole bundle takes a fifth of a command's start, because aiohttp does it twice when it is imported.
"""

import os
import ssl
from pathlib import Path


def pytest_configure():
    """Replaces the bundle with one of its certificates, if the same ones are also in a hashed directory."""
    paths = ssl.get_default_verify_paths()
    if not paths.cafile or not paths.capath:
        return
    directory = Path(paths.capath).resolve()
    if Path(paths.cafile).resolve() == directory / "ca-certificates.crt" and (
        one := min(directory.glob("*.0"), default=None)
    ):
        os.environ.update(SSL_CERT_FILE=str(one), SSL_CERT_DIR=str(directory))
