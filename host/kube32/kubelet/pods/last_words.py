"""A container's termination message: what it wrote to the file terminationMessagePath, or the end of its log."""

import asyncio
from dataclasses import replace
from pathlib import Path

from kube32.contract import Limits, text
from kube32.kubelet.calls.calls import Exit
from kube32.kubelet.calls.logs import ContainerLog
from kube32.model.objects import Obj

_FALLBACK = "FallbackToLogsOnError"


async def with_last_words(
    exit_: Exit, container: Obj, log: ContainerLog, file: Path | None, limits: Limits
) -> Exit:
    """The exit with the container's own message, if it left one, else with the node's.

    After a trap the end of the log is followed by what the node says, as a runtime's stderr would be. The log gets that
    line too: `kubectl logs` is where people look first.
    """
    if exit_.restore_failed:
        return exit_
    node_says = "" if exit_.code == 0 or exit_.only_code else exit_.message
    said = log.tail(limits.pod_last_log_lines, limits.pod_last_log_bytes)
    if node_says:
        log.note(text.statuses.ended(cause=node_says, code=exit_.code))
        for place in exit_.places if len(exit_.places) > 1 else ():
            log.note(text.statuses.trap_frame(place=place))
    written = "" if file is None else await asyncio.to_thread(_take, file, limits.pod_last_words_bytes)
    if written:
        return replace(exit_, message=written)
    if exit_.code == 0 or container.get("terminationMessagePolicy") != _FALLBACK:
        return exit_
    return replace(exit_, message="\n".join(filter(None, (said, node_says))) or exit_.message)


def _take(file: Path, limit: int) -> str:
    try:
        data = file.read_bytes()
        file.unlink()
    except OSError:
        return ""
    return data[:limit].decode("utf-8", "replace")
