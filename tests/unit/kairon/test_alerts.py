"""Prometheus evaluates the alert rules: each fires on its condition, and neither early nor on a similar one."""

import subprocess
from pathlib import Path

import pytest
import yaml
from kube32_build.rigs.kubernetes import program
from kube32_build.system_packages import MissingPackages

from kairon.kinds import tables

pytestmark = pytest.mark.tier("slow")


def test_the_alert_rules_with_promtool():
    try:
        promtool = program("promtool")
    except MissingPackages:
        raise MissingPackages(["prometheus"]) from None
    cases = Path(__file__).with_name("alert_cases.yaml")
    done = subprocess.run([promtool, "test", "rules", cases], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    checks = [
        check for case in yaml.safe_load(cases.read_text())["tests"] for check in case["alert_rule_test"]
    ]
    rules = {rule["alert"] for group in tables.read("alerts.yaml")["groups"] for rule in group["rules"]}
    for fires in (True, False):
        assert {check["alertname"] for check in checks if bool(check.get("exp_alerts")) == fires} == rules
