"""Functions of the module `micropython` that the port looks up here."""

_QUEUE_DEPTH = 8
_queue = []


def alloc_emergency_exception_buf(size: int) -> None:
    """The runtime always has such a buffer."""


def schedule(function: object, argument: object) -> None:
    """A pod has no hard interrupts, so the call comes at once, or after the scheduled function that is running."""
    import _k32

    if len(_queue) > _QUEUE_DEPTH:
        raise RuntimeError("schedule queue full")
    _queue.append((function, argument))
    if len(_queue) > 1:
        return
    while _queue:
        function, argument = _queue[0]
        try:
            function(argument)
        except Exception as error:
            _k32.failed(error)
        finally:
            _queue.pop(0)


def mem_info(verbose: object = None) -> None:
    import gc

    used, free = gc.mem_alloc(), gc.mem_free()
    print(f"GC: total: {used + free}, used: {used}, free: {free}")
