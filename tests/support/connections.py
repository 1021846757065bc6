"""Keeps connections open between a test's requests, because a TLS handshake costs more than most requests."""

import select
import time

# Far below the server's keep-alive timeout, so that it never closes a connection as a request is sent.
_MAX_IDLE_S = 2


class IdleConnections:
    """A pool of HTTP connections, for any thread. Each is tagged with the server that it leads to."""

    def __init__(self):
        self._idle = []

    def take(self, server):
        """An open connection to this server, or None."""
        while True:
            try:
                connection, owner, since = self._idle.pop()
            except IndexError:
                return None
            if owner == server and time.monotonic() - since < _MAX_IDLE_S and not _has_input(connection):
                return connection
            connection.close()

    def keep(self, server, connection):
        """Takes over a connection whose last response has been read."""
        if connection.sock is not None:
            self._idle.append((connection, server, time.monotonic()))

    def close(self):
        self.take(object())


def _has_input(connection):
    """Input on an idle connection means that the server has closed it."""
    poller = select.poll()
    poller.register(connection.sock, select.POLLIN)
    return bool(poller.poll(0))
