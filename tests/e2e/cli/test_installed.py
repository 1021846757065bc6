"""The wheel, installed in another place than a checkout: from nothing to a pod that has moved."""

import json
import os
import re
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from importlib.metadata import Distribution, distribution
from itertools import product
from pathlib import Path

import pytest
from kube32_build.generate import firmware, project
from kube32_build.packaging import release
from packaging.requirements import Requirement

from kube32.boards import catalog
from kube32.sdk.languages import LANGUAGES
from kube32.sim.addresses import own_addresses
from tests.conftest import BIN, OTHER_PROGRAM, ROOT, own_port
from tests.e2e.support.newcomer import ALL_TEMPLATES, need
from tests.e2e.support.usb_board import plugged_in
from tests.patience import PATIENCE_S
from tests.support.builds import build
from tests.unit.build.device import images
from tests.unit.build.device.web import served


def needed(package: Distribution, extras: tuple[str, ...] = ()) -> dict[str, Distribution]:
    """What pip would install for a package beside it, as this environment has it."""
    name = package.name
    found: dict[str, Distribution] = {}
    wanted = [Requirement(f"{name}[{','.join(extras)}]")]
    while wanted:
        asked = wanted.pop()
        there = package if asked.name == name else distribution(asked.name)
        if asked.name in found:
            continue
        found[asked.name] = there
        for text in there.requires or []:
            requirement = Requirement(text)
            marker = requirement.marker
            if marker is None or any(marker.evaluate({"extra": extra}) for extra in {"", *asked.extras}):
                wanted.append(requirement)
    del found[name]
    return found


class Elsewhere:
    """A user with a virtual environment in a folder of his own."""

    def __init__(self, folder: Path, venv: Path) -> None:
        self.folder = folder
        self.venv = venv
        path = f"{self.venv / 'bin'}{os.pathsep}/usr/bin{os.pathsep}/bin"
        self.environment = {"HOME": str(folder), "PATH": path, "LANG": "C.UTF-8", "COLUMNS": "200"}
        # Compilers are slow where they have no cache yet.
        self.environment["ZIG_GLOBAL_CACHE_DIR"] = str(Path.home() / ".cache" / "zig")

    def install(self, wheel: Path) -> None:
        """Installs the wheel. What it needs comes from this environment, and nothing that it does not name."""
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", self.venv], check=True)
        python = str(self.venv / "bin" / "python")
        pip = [
            sys.executable,
            "-m",
            "pip",
            "--python",
            python,
            "install",
            "--quiet",
            "--no-deps",
            "--no-index",
        ]
        subprocess.run([*pip, str(wheel)], check=True, cwd=self.folder)
        packages = next(self.venv.glob("lib/python*/site-packages"))
        installed = Distribution.at(next(packages.glob("kube32-*.dist-info")))
        for there in needed(installed, ("boards", "demo", "pods")).values():
            for file in there.files or []:
                source = Path(str(there.locate_file(file.parts[0])))
                if file.parts[0] not in ("..", "__pycache__") and not (packages / source.name).exists():
                    (packages / source.name).symlink_to(source)
        (self.venv / "bin" / "kubectl").symlink_to(BIN / "kubectl")

    def types(self, command: str, folder: str = ".", code: int = 0) -> str:
        """What a command prints; for one that fails with `code`, its errors."""
        done = subprocess.run(
            ["sh", "-c", command],
            cwd=self.folder / folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_S,
        )
        assert done.returncode == code, f"{command}\n{done.stdout}{done.stderr}"
        return done.stderr if code else done.stdout


def files_of(folder: Path) -> dict[Path, bytes]:
    """Without the bytecode that pip compiles from every installed Python file."""
    files = (path for path in folder.rglob("*") if path.is_file() and path.parent.name != "__pycache__")
    return {path.relative_to(folder): path.read_bytes() for path in files}


@pytest.fixture(scope="module")
def venv(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A new environment with the wheel, or the one that KUBE32_TEST_VENV names, such as one installed from git."""
    if given := os.environ.get("KUBE32_TEST_VENV"):
        return Path(given)
    folder = tmp_path_factory.mktemp("installed")
    Elsewhere(folder, folder / "venv").install(release.make_wheel(folder))
    return folder / "venv"


@pytest.fixture
def user(tmp_path: Path, venv: Path) -> Iterator[Elsewhere]:
    """Somebody who has the wheel and no checkout. Nothing that they do may change the installed packages."""
    found = Elsewhere(tmp_path, venv)
    installed = {package: files_of(package) for package in venv.glob("lib/*/site-packages/kube32*")}
    yield found
    for cluster in tmp_path.glob(".kube32/*/cluster.json"):
        found.types(f"kube32-sim rm {cluster.parent.name}")
    assert not [
        path
        for package, before in installed.items()
        for path, _ in files_of(package).items() ^ before.items()
    ]


@pytest.mark.skipif(bool(os.environ.get("KUBE32_TEST_VENV")), reason="only a release wheel includes it")
def test_the_wheel_has_the_python_runtime_and_its_licences(user: Elsewhere, venv: Path) -> None:
    (folder,) = venv.glob("lib/*/site-packages/kube32/bundled/python-runtime")
    assert "Damien P. George" in (folder / "LICENSES.txt").read_text()
    user.types("kube32-cli new hello --lang python")
    assert "compiled and packed" in str(user.types("kube32-cli build hello"))
    stub = user.folder / "hello/typings/micropython.pyi"
    assert list(user.folder.rglob("micropython*")) == [stub], "nothing was downloaded or built"


@pytest.fixture
def k32node() -> Path:
    """The checkout's build, which saves minutes: another test shows that the wheel has the same sources."""
    return Path(OTHER_PROGRAM or build("native", target="k32node") / "k32node").absolute()


def ask(address: str) -> str:
    with urllib.request.urlopen(address, timeout=PATIENCE_S) as answer:
        return answer.read().decode().strip()


def test_everything_works_without_a_checkout(user: Elsewhere) -> None:
    place = user.types("python -c 'import kube32; print(kube32.__file__)'")
    assert place.startswith(str(user.venv))
    user.types(f"kube32-sim up desk --nodes 2 --listen 127.0.0.1:{own_port()}")
    user.types("kube32-cli new garden --template sprinkler")
    assert "name: sprinkler-rules" in user.types("kube32-cli deploy garden --node desk --dry-run")
    user.types("kube32-cli new hello --lang c")
    user.types("kube32-cli build", "hello")
    address = re.search(r"next: curl (\S+)", user.types("kube32-cli deploy", "hello"))
    assert address and ask(address[1]) == "Hello! You are visitor 1."
    assert "Migrated from" in user.types("kube32-cli move hello")
    assert ask(address[1]) == "Hello! You are visitor 2."
    command = ["kube32-cli", "ui", "--no-browser"]
    with subprocess.Popen(command, env=user.environment, stdout=subprocess.PIPE, text=True) as page:
        assert page.stdout is not None
        assert "<!doctype html>" in ask(page.stdout.readline().strip()).lower()
        page.send_signal(signal.SIGINT)
        assert page.wait(PATIENCE_S) == 0
    assert len(json.loads(user.types("kubectl get nodes -o json"))["items"]) == 2
    user.types("kube32-sim rm desk")
    assert not list((user.folder / ".kube32").iterdir())


# What each template shows, and the path that returns it; "" is the screen.
SHOWN = {
    "http": ("You are", "/"),
    "screen": ("Hello, Cardputer", ""),
    "sensor": ("Temperature", "/"),
    "driver": ("temperature_c", "/describe"),
}
# Each template and each language once.
SELECTION = [
    ("http", "rust"),
    pytest.param("screen", "c", marks=pytest.mark.tier("nightly")),
    pytest.param("sensor", "assemblyscript", marks=pytest.mark.tier("nightly")),
    pytest.param("driver", "zig", marks=pytest.mark.tier("nightly")),
]


@pytest.mark.parametrize(
    ("template", "language"), list(product(SHOWN, LANGUAGES)) if ALL_TEMPLATES else SELECTION
)
def test_a_template_is_tested_deployed_edited_and_survives_a_power_cut(
    user, k32node, monkeypatch, template, language
):
    need(language, monkeypatch)
    user.environment |= {
        "KUBE32_K32NODE": str(k32node),
        "npm_config_userconfig": str(Path.home() / ".npmrc"),
        "npm_config_cache": str(Path.home() / ".npm"),
        **{name: value for name, value in os.environ.items() if name.lower().startswith("npm_config_")},
    }
    if language == "rust":  # the toolchain that `need` has chosen
        user.environment["PATH"] = f"{user.venv / 'bin'}{os.pathsep}{os.environ['PATH']}"
        user.environment["RUSTUP_HOME"] = os.environ.get("RUSTUP_HOME", str(Path.home() / ".rustup"))
    original, path = SHOWN[template]

    def shows(text):
        if not path:
            user.types(f"kube32-cli board desk-cardputer wait text '{text}' --timeout {PATIENCE_S}")
            return
        request = f"kubectl get --raw /api/v1/namespaces/default/services/app/proxy{path}"
        user.types(f"until {request} | grep '{text}'; do sleep 0.5; done")

    def plug():
        if template in ("sensor", "driver"):
            user.types(
                "until kube32-cli board desk-cardputer plug thermometer.yaml; do sleep 0.5; done", "app"
            )

    user.types(f"kube32-cli new app --lang {language} --template {template}")
    manifest = (user.folder / "app/pod.yaml").read_bytes()
    built = user.types("kube32-cli build 2>&1 || true", "app")
    if "npm cannot install" in built:
        pytest.skip("npm cannot install AssemblyScript here: its registry is unreachable")
    assert built.endswith("next: kube32-cli deploy\n") and "warning" not in built.lower(), built
    both = ALL_TEMPLATES or template == "screen"
    tested = user.types(f"kube32-cli test --timeout {PATIENCE_S}" + " --board cardputer" * both, "app")
    assert ("comparison ok" in tested) == both and tested.endswith(" 0 failed, 0 skipped\n")
    assert not (user.folder / ".kube32").exists() and not (user.folder / ".kube").exists()

    user.types(f"kube32-sim up desk --board cardputer --no-ingress --listen 127.0.0.1:{own_port()}")
    plug()
    deploy = "kube32-cli deploy" + " --node desk-cardputer" * (template == "http")
    user.types(deploy, "app")
    shows(original)
    main = user.folder / "app" / LANGUAGES[language].main
    main.write_text(main.read_text().replace(original, "Edited"))
    user.types(f"kube32-cli build && {deploy}", "app")
    shows("Edited")
    assert user.types("kubectl get pods -o 'jsonpath={.items[*].spec.nodeName}'") == "desk-cardputer"

    os.kill(int((user.folder / ".kube32/desk-cardputer/lock").read_text()), signal.SIGKILL)
    user.types("until kube32-sim start desk-cardputer | grep 'not shut down cleanly'; do sleep 0.5; done")
    plug()
    shows("Edited")
    assert (user.folder / "app/pod.yaml").read_bytes() == manifest


@pytest.mark.tier("nightly")
def test_every_board_is_rendered_as_in_a_checkout(user: Elsewhere) -> None:
    bundled = next(user.venv.glob("lib/*/site-packages/kube32/bundled"))
    for name in ("boards", "firmware"):
        assert files_of(bundled / name) == files_of(ROOT / name)
    listed = user.types("kube32-build boards")
    for board in map(catalog.board, catalog.names()):
        assert board.id in listed
        if board.is_esp:
            user.types(f"kube32-build render board {board.id}")
            for name, content in project.files(board).items():
                assert (user.folder / "build/firmware" / board.id / name).read_bytes() == content
        else:
            user.types(f"kube32-build render firmware --board {board.id} -o {board.id}")
            headers = files_of(user.folder / board.id / "kube32/generated")
            assert {str(name): content.decode() for name, content in headers.items()} == firmware.render(
                board
            )
    assert "ota_0" in user.types("kube32-build partitions")
    assert "git checkout" in user.types("kube32-build size --accept", code=2)


needs_address = pytest.mark.skipif(
    all(":" in address for address in own_addresses()), reason="this machine has no IPv4 network address"
)


@needs_address
def test_setup_turns_new_boards_into_nodes_that_take_a_pod(user: Elsewhere, k32node: Path) -> None:
    user.environment["KUBE32_WIFI_PASSWORD"] = "correct horse"
    # The one step that needs ESP-IDF: a small image stands in for its output.
    rendered = Path(user.types("kube32-build render board devkit").strip())
    images.write(rendered / "build", app_bytes=6000)
    images.write(user.folder / "quad", app_bytes=6000)

    def count() -> int:
        return json.loads(user.types("kubectl get --raw /api/v1/namespaces/default/pods/counter/proxy/"))[
            "count"
        ]

    with (
        plugged_in(k32node, user.folder / "devkit", psram_mb=2) as devkit,
        plugged_in(k32node, user.folder / "cardputer", mac=bytes.fromhex("f412fa0a0b0c")) as cardputer,
    ):
        user.types(f"kube32-sim up desk --no-ingress --listen 127.0.0.1:{own_port()}")
        user.types(f"kube32-cli push {ROOT / 'examples/counter/counter.wasm'} --name counter")
        user.types(
            "kubectl run counter --image counter && kubectl wait --for=condition=Ready pod/counter --timeout=3m"
        )
        assert count() == 1
        first = f"kube32-build setup devkit --wifi Home --port {devkit.port}"
        assert "--yes to restart the cluster desk" in user.types(first, code=2)
        assert devkit.blocks == 0
        assert user.types(f"{first} --name tiny --yes") == "Node tiny is Ready.\n"
        assert devkit.flash[0x20000:].startswith((rendered / "build/kube32.bin").read_bytes())
        assert (devkit.settings / "api").read_text().startswith("https://")
        user.types("kube32-cli move counter --to tiny")
        assert count() == 2

        starts = devkit.starts
        assert "already set up" in user.types(f"{first} 2>&1")
        assert "kubectl drain tiny" in user.types(f"{first} --name other", code=4)
        assert devkit.starts == starts

        second = f"kube32-build setup cardputer --wifi Home --port {cardputer.port} --from quad"
        assert "another node named tiny" in user.types(f"{second} --plain --name tiny", code=2)
        assert "kube32-sim up NAME --network --plain" in user.types("kube32-cli node add x", code=1)
        assert cardputer.blocks == 0
        status = json.loads(user.types(f"{second} --plain --json"))
        assert (status["node"], status["tls"]) == (cardputer.name, "off")
        user.types("kube32-cli move counter --to desk")
        assert count() == 3


@pytest.mark.tier("nightly")
@needs_address
def test_setup_creates_a_cluster_and_recovers_from_a_wrong_password(user: Elsewhere, k32node: Path) -> None:
    archive = images.archive(user.folder / "release", "cardputer")
    with (
        served(archive.parent) as url,
        plugged_in(k32node, user.folder / "cardputer", flash_in_package=True) as board,
    ):
        command = f"kube32-build setup --wifi Home --port {board.port} --from {url}/{archive.name} --yes"
        said = user.types(f"KUBE32_WIFI_PASSWORD=incorrect {command} --plain", code=6)
        assert said.endswith('the Wi-Fi network "Home" rejected the password\n')
        board.power_off()  # k32node has joined regardless of the password
        (board.settings / "api").unlink()
        user.types("kube32-sim stop")
        blocks = board.blocks
        assert "is Ready" in user.types(f"KUBE32_WIFI_PASSWORD='correct horse' {command} --plain")
        assert board.blocks == blocks
