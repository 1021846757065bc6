"""GET /nodeLog: the last warnings and errors of this process, which its nodes share."""

import logging
import secrets
import time
from collections import deque

from kube32.model.objects import Obj

_LINES = 500
_LINE_CHARS = 1000


class NodeLog(logging.Handler):
    """Keeps what Kube32's loggers report between `attach` and `detach`. Any thread may log."""

    def __init__(self) -> None:
        super().__init__(logging.WARNING)
        self._boot = secrets.token_hex(4)
        self._began = time.monotonic()
        self._lines: deque[str] = deque(maxlen=_LINES)
        self._count = 0

    def attach(self) -> None:
        """Starts to keep lines."""
        logging.getLogger("kube32").addHandler(self)

    def detach(self) -> None:
        """Stops."""
        logging.getLogger("kube32").removeHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        """Logging prints a record by itself only if it has no handler, so the first of these does that."""
        self.add(self.format(record))
        handlers = logging.getLogger("kube32").handlers
        if handlers[:1] == [self] and not logging.getLogger().handlers and logging.lastResort is not None:
            logging.lastResort.handle(record)

    def add(self, message: str) -> None:
        """Keeps the lines of a message, with the seconds since the node started."""
        seconds = int(time.monotonic() - self._began)
        self.acquire()
        try:
            for line in message.splitlines():
                self._lines.append(f"[{seconds}] {line[:_LINE_CHARS]}\n")
                self._count += 1
        finally:
            self.release()

    def describe(self) -> Obj:
        """The response, as kubelet.yaml describes it."""
        self.acquire()
        try:
            dropped, lines = self._count - len(self._lines), "".join(self._lines)
        finally:
            self.release()
        return {"boot": self._boot, "reset": "", "dropped": dropped, "text": lines}
