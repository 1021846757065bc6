"""URLs on their way to pods: sent on as they were written, and which paths nobody passes on."""

from urllib.parse import unquote_to_bytes

from yarl import URL

from kube32.contract import text


def exact_url(base: str, target: str) -> URL:
    """The URL of a path with its query below `base`. It is sent as it stands there, also "/x?" without a query."""
    scheme, _, rest = base.partition("://")
    authority, slash, prefix = rest.partition("/")
    return URL.build(scheme=scheme, authority=authority, path=f"{slash}{prefix}{target}", encoded=True)


def path_fault(path: str) -> str:
    """Why a path is refused on every way into the cluster, "" if it is not.

    No segment may be "." or "..", however it is encoded: whoever resolves them would come to another place than who
    does not.
    """
    if "%" not in path and "/." not in path and "\\" not in path and path.isprintable():
        return ""
    for part in path.split("/"):
        try:
            plain = unquote_to_bytes(part).decode("utf-8")
        except UnicodeDecodeError:
            return text.routes.path_utf8()
        if "\0" in plain or not {"..", "."}.isdisjoint(plain.replace("\\", "/").split("/")):
            return text.routes.path_segment()
    return ""
