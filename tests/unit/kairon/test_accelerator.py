"""KVM is chosen only where it runs a guest."""

import os

import pytest
from click.testing import CliRunner

from kairon.runtime.main import main
from kairon.runtime.qemu import host

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
def qemu(tmp_path, monkeypatch):
    """Installs a shell script as QEMU on a machine whose /dev/kvm opens."""
    monkeypatch.setattr(os, "access", lambda *_: True)
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")

    def install(script):
        (tmp_path / host.PROGRAM).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / host.PROGRAM).chmod(0o755)

    return install


def test_kvm_that_runs_the_probe_is_chosen(qemu):
    qemu("exit 85")
    assert not host.why_not_kvm()


def test_kvm_without_the_cpu_features_is_not_chosen(qemu, caplog):
    qemu("echo 'Host does not support requested features' >&2; exit 1")
    assert host.why_not_kvm()
    assert "Host does not support requested features" in caplog.text


def test_kvm_that_hangs_is_not_chosen(qemu, monkeypatch):
    monkeypatch.setattr("kairon.runtime.qemu.probe.TIMEOUT_S", 0.1)
    qemu("exec sleep 60")
    assert host.why_not_kvm()


@pytest.mark.parametrize(("wanted", "probe"), [("tcg", "exit 85"), ("kvm", "exit 1")])
def test_the_flag_overrides_the_probe(qemu, monkeypatch, tmp_path, wanted, probe):
    used = []

    async def run(daemon, ready_file):
        used.append(daemon.vmm.capabilities()["accelerator"])

    qemu(probe)
    monkeypatch.setattr("kairon.runtime.main._run", run)
    monkeypatch.setattr(host, "machine_types", tuple)
    result = CliRunner().invoke(main, ["--root", str(tmp_path), "--accelerator", wanted])
    assert (result.exit_code, used) == (0, [wanted]), result.output
