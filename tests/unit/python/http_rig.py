"""Fake host functions for a pod's HTTP calls."""

from dataclasses import dataclass, field

AGAIN, MFILE, RESET = -11, -24, -104
STREAM, MAY_WAIT, UNVERIFIED, OUTSIDE = 1, 2, 4, 8


def http_server(calls, respond):
    """Returns an `answer` that records each call. `respond` takes the call, and returns a status and a body."""

    def serve(*call):
        calls.append(call)
        return respond(call)

    def answer(exchange):
        status, data = serve(exchange.method, exchange.url, exchange.headers, exchange.body.decode())
        return [status] if status < 0 else [b"HTTP/1.1 %d OK\r\n\r\n" % status + data, b""]

    return answer


@dataclass
class Exchange:
    """`incoming` has the parts of the response that have arrived, then b"" or an error."""

    method: str
    url: str
    headers: str
    roots: bytes
    body_bytes: int
    timeout_ms: int
    flags: int
    body: bytes = b""
    incoming: list = field(default_factory=list)
    is_answered: bool = False
    is_stream: bool = False
    is_closed: bool = False


class OpenCalls:
    """For a class with `read`, `write` and `now_ms`."""

    answer = None
    """Takes an Exchange whose body has been sent, and returns the start of its `incoming`."""

    @property
    def exchanges(self):
        """By id, also the closed ones."""
        return vars(self).setdefault("_exchanges", {})

    def k32_http_open(self, id_, method, ml, url, ul, headers, hl, roots, rl, *numbers):
        if sum(not each.is_closed for each in self.exchanges.values()) == 6:
            return MFILE
        texts = (self.read(*each).decode() for each in ((method, ml), (url, ul), (headers, hl)))
        self.exchanges[id_] = Exchange(*texts, self.read(roots, rl) if rl else b"", *numbers)
        return 0

    def k32_http_send(self, id_, data, length):
        taken = min(length, 700)
        self.exchanges[id_].body += self.read(data, taken) if taken else b""
        return taken

    def k32_http_recv(self, id_, out, capacity, flags):
        exchange = self.exchanges.get(id_)
        if exchange is None or exchange.is_closed:
            return RESET
        if not exchange.is_answered:
            exchange.is_answered = True
            exchange.incoming[:0] = self.answer(exchange)
        exchange.is_stream = flags == 1 if flags else exchange.is_stream
        if not capacity:
            return 0
        match exchange.incoming:
            case []:
                return AGAIN
            case [int(error), *_]:
                return error
            case [b"", *_]:
                return 0
        part = exchange.incoming.pop(0)
        exchange.incoming[:0] = [part[capacity:]] * (len(part) > capacity)
        self.write(out, part[:capacity])
        return min(len(part), capacity)

    def k32_http_wait(self, id_, timeout_ms):
        self.now_ms += timeout_ms

    def k32_http_close(self, id_):
        if id_ in self.exchanges:
            self.exchanges[id_].is_closed = True
