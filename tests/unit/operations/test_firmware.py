"""What a rollout does with which node, and what a file says of itself. test_updates.py in e2e has real boards."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from kube32.console.errors import UserError
from kube32.formats.firmware_image import FirmwareImage, is_older, read
from kube32.operations.firmware import Standing, plan, why_not


def node(name: str, kind: str = "esp32s3", **facts: Any) -> Standing:
    known = {"version": "v0.2.0", "slot": "ota_0", "sha256": "old", "failed": "", "state": "UpToDate"}
    return Standing(node=name, kind=kind, message="", **{"is_ready": True, **known, **facts})


def image(kind: str = "esp32s3", version: str = "v0.3.0", sha256: str = "new") -> FirmwareImage:
    return FirmwareImage(Path(f"{kind}.bin"), kind, version, sha256, b"")


def test_each_node_gets_the_image_for_its_kind_or_a_reason() -> None:
    nodes = [
        node("attic"),
        node("cellar", "native", version="v0.4.0"),
        node("desk", "esp32"),
        node("garden", sha256="new"),
        node("laptop", ""),
        node("pond", is_ready=False),
    ]
    images = [image(), image("native")]
    steps = plan(nodes, images, older=False)
    assert [(step.node.node, step.image, step.why) for step in steps] == [
        ("attic", images[0], ""),
        ("cellar", None, "runs v0.4.0, and native.bin is older: v0.3.0; use --older to downgrade"),
        ("desk", None, "there is no image for esp32"),
        ("garden", None, "already runs this build of v0.3.0"),
        ("pond", None, "is not Ready"),
    ]
    assert plan(nodes, images, older=True)[1].image is images[1]
    with pytest.raises(UserError, match="are both for esp32s3: give only one"):
        plan(nodes, [image(), image(sha256="other")], older=False)


@pytest.mark.parametrize(
    ("one", "other", "older"),
    [
        ("v0.9.0", "v0.10.0", True),
        ("v0.10.0", "v0.9.0", False),
        ("v1.0.0-rc1", "v1.0.0", True),
        ("v1.0.0", "v1.0.0", False),
        ("mine", "v1.0.0", False),
    ],
)
def test_versions_have_an_order(one: str, other: str, older: bool) -> None:
    assert is_older(one, other) is older


def test_a_file_says_what_it_is_for(tmp_path: Path) -> None:
    file = tmp_path / "kube32.bin"
    program = b"\xe9" + bytes(31) + b"\x32\x54\xcd\xab" + bytes(500)
    mark = b"K32_FIRMWARE:kind=esp32s3-octal;version=v1.2.3;"
    file.write_bytes(program + mark)
    found = read(file)
    assert (found.kind, found.version, len(found.sha256)) == ("esp32s3-octal", "v1.2.3", 64)
    for content, words in (
        (b"\xe9" + bytes(500) + program + mark, "is a full flash image"),
        (program, "is not a Kube32 firmware image"),
        (b"", "is not a Kube32 firmware image"),
    ):
        file.write_bytes(content)
        with pytest.raises(UserError, match=words):
            read(file)
    with pytest.raises(UserError, match="cannot be read"):
        read(tmp_path)


def test_a_node_of_kube32_sim_is_named_as_one_without_firmware() -> None:
    assert why_not(node("laptop", ""), image(), older=False).startswith(
        "node laptop does not support OTA updates"
    )


def test_each_board_gets_its_own_image_and_the_control_plane_is_last():
    devkit = replace(image(), board="devkit", components=("control-plane",))
    cardputer = replace(image(sha256="other"), board="cardputer")
    nodes = [node("a", board="devkit", is_control_plane=True), node("b", board="cardputer"), node("released")]

    def planned(*images):
        return [(step.node.node, step.image) for step in plan(nodes, images, older=False)]

    assert planned(devkit, cardputer) == [("b", cardputer), ("released", None), ("a", devkit)]
    assert planned(devkit) == [("b", None), ("released", devkit), ("a", devkit)]
    assert "lacks the control-plane component" in why_not(nodes[0], image(), older=True)


@pytest.mark.parametrize(("version", "order"), [("v0.3.0", "abc"), ("v0.4.0", "cab")])
def test_a_control_plane_that_is_far_behind_its_image_is_first(version, order):
    nodes = [node("a"), node("c", is_control_plane=True), node("b")]
    steps = plan(nodes, [replace(image(version=version), components=("control-plane",))], older=False)
    assert "".join(step.node.node for step in steps if step.image) == order
