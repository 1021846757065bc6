"""Runs kubectl and kube32-cli in a scenario's namespace."""

import asyncio
import os
import shutil
import sys
from collections.abc import AsyncIterator, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from pathlib import Path

from kube32.conformance.errors import CannotRun, Unmet
from kube32.conformance.session import Session
from kube32.system import processes

_CLI = (sys.executable, "-P", "-c", "from kube32.cli.main import main; main()")


def find_kubectl() -> str:
    """kubectl on PATH, or else in this Python environment. Raises CannotRun."""
    found = shutil.which("kubectl") or shutil.which("kubectl", path=Path(sys.executable).parent)
    if found is None:
        raise CannotRun(
            "kubectl is not on PATH: install it, or select scenarios that do not use it with --only"
        )
    return found


def started(
    s: Session, *words: str, editor: str = ""
) -> AbstractAsyncContextManager[asyncio.subprocess.Process]:
    """A kubectl process whose stdout includes its errors. It is killed when the block ends."""
    return _started(s, "kubectl", [find_kubectl(), f"--cache-dir={s.folder.parent / 'cache'}"], words, editor)


@asynccontextmanager
async def _started(
    s: Session, name: str, program: Sequence[str], words: Sequence[str], editor: str = ""
) -> AsyncIterator[asyncio.subprocess.Process]:
    options = [f"--context={s.side.access.context}", f"--namespace={s.namespace}"]
    if s.side.kubeconfig:
        options.append(f"--kubeconfig={s.side.kubeconfig}")
    # The user's preferences would change the output. The Go settings save a third of its CPU time.
    fixed = {
        "KUBERC": "off",
        "KUBECTL_EXTERNAL_DIFF": "",
        "LC_ALL": "C",
        "KUBE_EDITOR": editor,
        "GOGC": "400",
        "GOMAXPROCS": "1",
        "XDG_STATE_HOME": str(s.folder),  # kube32-cli checkpoint leaves a file there
    }
    await s._save_record()
    process = await asyncio.create_subprocess_exec(
        *program,
        *options,
        *words,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
        env=os.environ | fixed,
        **processes.DETACHED,
    )
    try:
        async with asyncio.timeout(2 * s.settings.timeout_s):
            yield process
    except TimeoutError:
        raise Unmet(f"{name} {' '.join(words)} timed out after {2 * s.settings.timeout_s:g} s") from None
    finally:
        if process.returncode is None:
            processes.signal_group(process.pid, processes.KILL)
        await process.communicate()


async def attempt(s: Session, *words: str, editor: str = "") -> tuple[int, str]:
    """The exit code and output of a command."""
    async with started(s, *words, editor=editor) as process:
        output, _ = await process.communicate()
        return await process.wait(), output.decode(errors="replace")


async def kubectl(s: Session, *words: str, code: int = 0) -> str:
    """The output of a command that must exit with `code`."""
    found, output = await attempt(s, *words)
    if found != code:
        raise Unmet(f"kubectl {' '.join(words)}: expected exit code {code}, got {found}\n{output:.1500}")
    return output


async def cli(s: Session, *words: str) -> None:
    """Runs a kube32-cli command that must succeed."""
    async with _started(s, "kube32-cli", _CLI, words) as process:
        output, _ = await process.communicate()
    if process.returncode:
        raise Unmet(f"kube32-cli {' '.join(words)}: {output.decode(errors='replace'):.1500}")


def timeout_flag(s: Session) -> str:
    """The run's time limit for commands that wait."""
    return f"--timeout={s.settings.timeout_s:.0f}s"
