"""The plaintext listener of a background cluster: `kube32-sim up --plain [[HOST:]PORT]`.

A bare port follows the API server's host, so it is on the network only while the API server is.
"""

from kube32.net.hosts import is_loopback
from kube32.sim.addresses import everywhere
from kube32.sim.clusters import Record
from kube32.sim.options import LARGEST_PORT, parse_listen
from kube32.system.sockets import free_port

AUTOMATIC = "auto"
DEFAULT_PORT = 6480
_FLAG = "--plain"


def configure(record: Record, wanted: str) -> None:
    """Sets the listener to AUTOMATIC, [HOST:]PORT, or "" for none. Raises UserError."""
    record.has_automatic_plain = wanted == AUTOMATIC and (is_automatic(record) or not setting(record))
    if wanted == AUTOMATIC:  # boards store the port, so one that was chosen before stays
        wanted = setting(record).rpartition(":")[2] or str(
            free_port("0.0.0.0", range(DEFAULT_PORT, LARGEST_PORT + 1))
        )
    elif wanted:
        parse_listen(f":{wanted}" if wanted.isdigit() else wanted, _FLAG, f"192.168.1.5:{DEFAULT_PORT}")
    record.plain, record.options = wanted, _split(record.options)[1]


def is_automatic(record: Record) -> bool:
    """Returns whether the listener has a port that the user has not chosen."""
    return record.has_automatic_plain and not _split(record.options)[0]


def setting(record: Record) -> str:
    """[HOST:]PORT, also where it was given after `--`; "" if the listener is disabled."""
    return _split(record.options)[0] or record.plain


def address(record: Record) -> str:
    """HOST:PORT; "" if the listener is disabled."""
    found = setting(record)
    if not found.isdigit():
        return found
    host = parse_listen(record.listen)[0]
    host = everywhere(host) if record.network and is_loopback(host) else host
    return f"[{host}]:{found}" if ":" in host else f"{host}:{found}"


def _split(options: list[str]) -> tuple[str, list[str]]:
    """The value of --plain among the options, and the others."""
    found, others, words = "", [], iter(options)
    for word in words:
        flag, equals, value = word.partition("=")
        if flag == _FLAG:
            found = value if equals else next(words, "")
        else:
            others.append(word)
    return found, others
