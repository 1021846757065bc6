"""The setuptools hook that adds board files and firmware sources to the wheel and the sdist.

They live outside the Python packages, where `package-data` cannot reach. kube32.contract.paths finds them at run time.
"""

import shutil
from pathlib import Path

from setuptools.command.build_py import build_py

# The firmware's unit tests run the example modules, and `kube32-cli new` copies the example projects.
PATTERNS = (
    *("boards/*.yaml", "boards/*.csv", "partitions.csv", "firmware/**/*"),
    *("examples/*/*.wasm", "examples/*/*.yaml", "examples/*/README.md"),
    *("examples/live-chart/main.py", "examples/live-chart/index.html"),
    *("python-runtime/*", "repository.txt"),  # added by release.py
)


def _bundled() -> list[Path]:
    return sorted(path for pattern in PATTERNS for path in Path().glob(pattern) if path.is_file())


class BuildPy(build_py):  # type: ignore[misc]
    """Copies the files to kube32/bundled, except for an editable install, which reads the checkout."""

    def run(self) -> None:
        """Builds the packages, then adds the files."""
        super().run()
        if self.editable_mode:
            return
        target = Path(self.build_lib, "kube32", "bundled")
        shutil.rmtree(target, ignore_errors=True)  # CMake would compile a source left by an earlier build
        for path in _bundled():
            (target / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target / path)

    def get_source_files(self) -> list[str]:
        """The files of the sdist."""
        return [*super().get_source_files(), *(path.as_posix() for path in _bundled())]
