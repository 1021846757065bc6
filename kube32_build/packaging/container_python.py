"""The Python of the container image. It comes from conda-forge, because stable Debian's is too old."""

import shutil
from pathlib import Path

import orjson

from kube32.console.errors import UserError
from kube32_build.steps import run

VERSION = "3.14"
PREFIX = "opt/python"
PROGRAM = f"{PREFIX}/bin/python{VERSION}"
LIBRARY = f"{PREFIX}/lib/python{VERSION}"
# Tools, Tcl/Tk, and the shared copy of the interpreter, which the program does not load.
_LEFT_OUT = (
    *("conda-meta", "include", "share/man", "share/terminfo", "*-conda-linux-gnu", "bin/[!p]*", "bin/pip*"),
    *("lib/libpython*", "lib/libgomp*", "lib/*tcl*", "lib/*tk*", "lib/tdbc*", "lib/thread*", "lib/sqlite3*"),
    *("lib/python*/idlelib", "lib/python*/tkinter", "lib/python*/site-packages/pip*"),
)


def install(root: Path) -> None:
    """Installs Python and its licenses in the file system at `root`. Raises UserError."""
    if shutil.which("micromamba") is None:
        raise UserError(
            f"the container image needs micromamba, which installs its Python {VERSION} from conda-forge: "
            "see https://mamba.readthedocs.io"
        )
    prefix = root / PREFIX
    command = ["micromamba", "create", "--yes", "--always-copy", "--no-pyc"]
    command += ["--prefix", str(prefix), "--relocate-prefix", f"/{PREFIX}"]
    run([*command, "--override-channels", "--channel", "conda-forge", f"python={VERSION}"])
    for record in prefix.glob("conda-meta/*.json"):
        package = orjson.loads(record.read_bytes())
        licenses = Path(package["extracted_package_dir"], "info/licenses")
        if licenses.is_dir():
            shutil.copytree(licenses, prefix / "share/licenses" / package["name"])
    for pattern in _LEFT_OUT:
        for path in prefix.glob(pattern):
            if path.is_dir(follow_symlinks=False):
                shutil.rmtree(path)
            else:
                path.unlink()
