"""`import` never runs a file of a volume. So a program cannot rewrite its code, and the log names older copies."""

from collections.abc import Collection, Iterable, Iterator

from kube32.console.findings import Finding
from kube32.python.analysis.needs import Needs
from kube32.python.packing import optional, private_modules
from kube32.python.source.references import References
from kube32.python.source.settings import Settings

CHECK = f"\n__import__({private_modules.packed_name('_stored_modules')!r})\n"
"""The last statement of the boot file."""


def is_checked(needs: Needs, settings: Settings) -> bool:
    """Only a program with a PVC can have stored files."""
    has_claim = settings.storage or any(not path.startswith("/") for path in needs.paths)
    return bool(has_claim) and "kube32.driver" not in needs.names


def module(paths: Collection[str], settings: Settings) -> dict[str, bytes]:
    """`paths` are those of the program's files in its folder. A data file is not a stored one."""
    return optional.variant(
        "_stored_modules.py", _PATHS="\n".join(sorted(set(paths) - settings.files.keys()))
    )


def may_rewrite_code(needs: Needs, settings: Settings, files: Iterable[References]) -> bool:
    """Whether it writes files, and names a Python file. It then needs the `open` that refuses such a write."""
    names_code = any(text.endswith((".py", ".mpy")) for file in files for text in file.strings)
    return names_code and is_checked(needs, settings) and not all(call.only_reads for call in needs.opens)


def write_guard(paths: Collection[str]) -> dict[str, bytes]:
    """For a program whose PVC is its root folder. `paths` are as for `module`."""
    shadowing = {path.removeprefix("lib/") for path in paths}  # a board looks in the root folder first
    return optional.variant("_deployed.py", _PATHS="\n".join(["", *sorted({*paths, *shadowing}), ""]))


def notes(needs: Needs) -> Iterator[Finding]:
    """One for each call that writes a Python file."""
    for call in needs.opens:
        if call.is_known and not call.only_reads and call.path.endswith((".py", ".mpy")):
            yield call.place.note(
                f"import never runs a stored file such as {call.name}, but only deployed code; "
                "keep settings in JSON, and update code with kube32-cli deploy"
            )
