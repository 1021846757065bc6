"""The causes of a failed call. A program loads them when its first call fails."""

_CAUSES = """
2 unknown host or Service, or no Ready pod
5 the connection broke, or the response is invalid
7 a request to a Service has at most 16 KiB
12 the node is short of memory
16 the board has too many outside calls or streams
22 invalid method, URL or Content-Length
24 6 calls are open: close unread responses
36 the URL and headers exceed 8 KiB, or the roots 4 KiB
71 TLS failed
104 the response is closed, or the pod has migrated
110 the server was silent for too long
129 the certificate is not trusted
"""


def error(number: int) -> OSError:
    if number == 1:
        import _denied

        return _denied.error("call", ())
    cause = _CAUSES.partition(f"\n{number} ")[2].partition("\n")[0]
    return OSError(number, cause) if cause else OSError(number)
