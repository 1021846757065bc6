"""What can go wrong with a request, each kind with the HTTP status that it is answered with."""

import errno
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


class RuntimeFault(Exception):
    """The parent of all others. Its text is for people."""

    status = 500


class BadRequest(RuntimeFault):
    """The body or the query is wrong."""

    status = 400


class NotFound(RuntimeFault):
    """There is no such machine, snapshot or transfer."""

    status = 404


class Conflict(RuntimeFault):
    """The machine's state does not allow it."""

    status = 409


class Unprocessable(RuntimeFault):
    """A migration's session lacks what is needed to make the same machine."""

    status = 422


class NotOffered(RuntimeFault):
    """This host or this kind of machine cannot do it."""

    status = 501


class VmmFault(RuntimeFault):
    """QEMU or the guest's agent refused, or did not answer."""

    status = 502


class Unheard(VmmFault):
    """The guest's agent does not listen: it boots, say, or has none. It was not given the command."""

    status = 503


class NoRoom(RuntimeFault):
    """The disk or the memory is full."""

    status = 507


@contextmanager
def disk_faults(folder: Path) -> Iterator[None]:
    """Converts an OSError into an API error that names `folder`: NoRoom if the disk is full."""
    try:
        yield
    except OSError as error:
        full = error.errno in (errno.ENOSPC, errno.EDQUOT)
        text = f"{folder}: {error.strerror}"
        raise (NoRoom if full else RuntimeFault)(text) from error
