"""`make deps` with a micromamba whose downloads fail. The PATH has no apt-get, so nothing is installed."""

import shutil
import subprocess

import pytest
from tests.conftest import ROOT

pytestmark = pytest.mark.skipif(not shutil.which("sh"), reason="the script needs a POSIX shell")

# As the real one, it creates conda-meta before it downloads, and --quiet also hides its errors.
MICROMAMBA = """#!/bin/sh
for argument; do
    [ "$previous" != --prefix ] || prefix=$argument
    [ "$argument" != --quiet ] || exec 2>/dev/null
    previous=$argument
done
mkdir -p "$prefix/conda-meta" "$prefix/bin"
read -r failures <"$FAILURES"
if [ "${prefix##*/}" = "$FAILING" ] && [ "$failures" -gt 0 ]; then
    echo $((failures - 1)) >"$FAILURES"
    echo "Download error (28) Timeout was reached" >&2
    exit 1
fi
for program in kube-apiserver oras x86_64-conda-linux-gnu-g++; do
    cp "$0" "$prefix/bin/$program"
done
"""
PROGRAMS = {"kubernetes": "kube-apiserver", "gcc-16": "x86_64-conda-linux-gnu-g++"}


@pytest.fixture(params=PROGRAMS)
def environment(request):
    return request.param


@pytest.fixture
def program(tmp_path, environment):
    return tmp_path / "toolchain" / environment / "bin" / PROGRAMS[environment]


@pytest.fixture
def make_deps(tmp_path, environment):
    tools = tmp_path / "bin"
    tools.mkdir()
    for name in ("grep", "mkdir", "cp", "dirname"):
        (tools / name).symlink_to(shutil.which(name))
    for name, text in {"micromamba": MICROMAMBA, "uname": "#!/bin/sh\necho x86_64\n"}.items():
        (tools / name).write_text(text)
        (tools / name).chmod(0o755)
    variables = {
        "PATH": str(tools),
        "KUBE32_BUILD_DIR": str(tmp_path),
        "FAILING": environment,
        "FAILURES": str(tmp_path / "failures"),
    }

    def run(failures):
        (tmp_path / "failures").write_text(f"{failures}\n")
        return subprocess.run([ROOT / "scripts" / "deps.sh"], env=variables, capture_output=True, text=True)

    return run


def test_a_failed_download_is_tried_again(make_deps, program):
    make_deps(failures=2)
    assert program.exists()


def test_a_lasting_failure_names_its_cause(make_deps):
    result = make_deps(failures=100)
    assert result.returncode == 1
    assert "Timeout was reached" in result.stderr


def test_the_next_run_completes_a_failed_installation(make_deps, program):
    make_deps(failures=100)
    assert not program.exists()
    make_deps(failures=0)
    assert program.exists()
