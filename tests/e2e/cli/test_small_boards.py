"""build, deploy and dev with a Cardputer's memory and module size limit, on the firmware."""

import os
import re
import subprocess

import pytest

from kube32.sdk.languages import LANGUAGES
from tests.conftest import BIN, ROOT, SimCluster
from tests.e2e.support.newcomer import ALL_TEMPLATES, Newcomer, need
from tests.support import frames


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("desk"))
    try:
        cluster.control_plane()
        cluster.board("tiny", "--profile", "board", "--memory", "81920", "--hardware", "cardputer")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def user(desk, tmp_path):
    yield Newcomer(desk, tmp_path)
    desk.kubectl("delete", "deployments,services,pods", "--field-selector", "metadata.name!=kubernetes")


def create(user, language, monkeypatch):
    need(language, monkeypatch)
    user.environment["PATH"] = f"{BIN}{os.pathsep}{os.environ['PATH']}"
    user.types(f"kube32-cli new hello --lang {language}")
    user.folder /= "hello"


@pytest.mark.parametrize("language", LANGUAGES if ALL_TEMPLATES else ["c"])
def test_a_small_limit_is_refused_with_one_that_works(desk, user, language, monkeypatch):
    create(user, language, monkeypatch)
    (minimum,) = re.findall(r"min\. memory +(\d+) KiB", "\n".join(user.types("kube32-cli build")))
    (refusal,) = user.types("! kube32-cli deploy --node tiny --memory 24Ki 2>&1")
    assert "24Ki is too small" in refusal and refusal.endswith(f"use --memory {minimum}Ki")
    assert not desk.get("deployments")["items"]
    assert int(minimum) < 48 or language == "assemblyscript"
    user.types(f"kube32-cli deploy --node tiny --memory {minimum}Ki")
    user.answers("Hello! You are visitor 1.")


@pytest.mark.tier("nightly")
def test_dev_names_a_limit_that_fits_beside_another_pod(desk, user, monkeypatch):
    create(user, "c", monkeypatch)
    user.types(
        "kube32-cli build && kube32-cli deploy build/hello.wasm --name other --node tiny --memory 30Ki"
    )
    desk.kubectl("wait", "--for=condition=Ready", "pod/other", "--timeout=180s")
    with user.develops("--node", "tiny") as dev:
        refusal = dev.until("node tiny lacks")
        (option,) = re.findall(r"the pod takes 64Ki of memory, but can run with (--memory \d+Ki)", refusal)
        assert not desk.get("deployments")["items"]
    user.types(f"kube32-cli deploy --node tiny {option}")
    user.answers("Hello! You are visitor 1.")


@pytest.mark.tier("nightly")
@pytest.mark.parametrize(
    ("language", "old", "new"),
    [
        ("c", "begin(200);", "begin(200 / (int)(visitors / 2));"),
        ("rust", "(200, welcome", "(200 / (visitor / 2), welcome"),
    ],
)
def test_dev_takes_the_options_of_deploy_and_shows_the_line_of_a_trap(user, monkeypatch, language, old, new):
    create(user, language, monkeypatch)
    main = LANGUAGES[language].main
    with user.develops("--node", "tiny", "--env", "GREETING=Hi") as dev:
        user.address = dev.until("next: curl ").removeprefix("next: curl ")
        user.answers("Hi You are visitor 1.")
        assert user.types("kubectl get pods -o 'jsonpath={.items[*].spec.nodeName}'") == ["tiny"]
        assert b".debug_line" not in (user.folder / "build/hello.wasm").read_bytes()
        dev.save(old, new, main)
        dev.until("hello restarted with the new build")
        user.provokes()
        number = (user.folder / main).read_text().partition(new)[0].count("\n") + 1
        assert dev.until("wasm trap").endswith(f"in k32_handle, at {main}:{number}")


def test_logs_names_the_lines_of_a_crash_on_a_board_after_later_edits(desk, user):
    user.folder = frames.project(user.folder / "frames")
    user.types("kube32-cli deploy --node tiny --memory 16Ki")
    desk.kubectl("wait", "--for=condition=Ready", "pod/frames", "--timeout=180s")
    assert b".debug_line" not in (user.folder / "build/frames.wasm").read_bytes()
    (user.folder / "src/parser/frame.c").write_text("\n\n" + frames.PARSER.replace("sum = 0", "sum = 1"))
    user.types("kube32-cli build")
    user.types("! kubectl get --raw /api/v1/namespaces/default/pods/frames/proxy/")
    desk.until("the crash", lambda: frames.CALLER in "".join(user.types("(cd / && kube32-cli logs frames)")))
    log = "\n".join(user.types("kube32-cli logs"))
    assert f"integer divide by zero in k32_handle, at {frames.DIVISION}" in log and "module byte" not in log


def test_a_board_reports_the_real_size_of_a_module_that_is_too_large(desk, user):
    module = (ROOT / "examples/counter/counter.wasm").read_bytes() + b"\0\x80\x80\x14" + bytes(20 << 14)
    (user.folder / "big.wasm").write_bytes(module)
    user.types("kube32-cli deploy big.wasm --node tiny")

    def refusal():
        return re.findall(
            r"module refused: it has (\d+) bytes", desk.kubectl("get", "pod", "big", "-o", "json")
        )

    assert set(desk.until("the refusal", refusal)) == {str(len(module))}


def test_deploy_prints_its_results_before_its_error_in_one_pipe(user, monkeypatch):
    create(user, "c", monkeypatch)
    with (user.folder / "main.c").open("a") as source:
        source.write("\n__attribute__((constructor)) static void crash(void) { __builtin_trap(); }\n")
    done = subprocess.run(
        "kube32-cli deploy --node tiny 2>&1",
        shell=True,
        cwd=user.folder,
        env=user.environment,
        stdout=subprocess.PIPE,
        text=True,
    )
    lines = done.stdout.splitlines()
    assert (lines[0], lines[-1]) == (
        "deployment.apps/hello created",
        "kube32-cli: deployment hello failed to start",
    )
