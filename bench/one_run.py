"""One run of a bench in any tree, for bench/compare.py, which starts it with that tree's code in PYTHONPATH.

`python -P one_run.py TREE NAME FOLDER [CONSTANT=NUMBER ...]`: the JSON goes to FOLDER; the constants are the bench's
own. What it uses of a tree, `BENCHES`, `OUTPUT` and these constants, has to stay where older revisions have it.
"""

import importlib
import signal
import sys
from pathlib import Path


def main(tree: str, name: str, folder: str, *constants: str) -> None:
    """Runs the bench and writes its JSON. Refuses code of another tree, such as the one installed in .venv."""
    harness = importlib.import_module("bench.harness")
    for module in (harness, importlib.import_module("kube32"), importlib.import_module("kube32_build")):
        if not Path(str(module.__file__)).resolve().is_relative_to(Path(tree).resolve()):
            sys.exit(f"{module.__file__} is not below {tree}")
    harness.OUTPUT = Path(folder)  # type: ignore[attr-defined]
    bench = importlib.import_module(f"bench.{name.replace('-', '_')}")
    for constant in constants:
        key, _, number = constant.partition("=")
        if not hasattr(bench, key):
            sys.exit(f"bench {name} of {tree} has no {key}")
        setattr(bench, key, type(getattr(bench, key))(float(number)))
    importlib.import_module("bench.__main__").BENCHES[name]()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the bench stops its processes
    main(*sys.argv[1:])
