"""What a project's tests in pytest import (docs/reference/pytest.md)."""

from kube32.pytest.case import StepFailed
from kube32.pytest.project import LogLine, MqttMessage, PinChange, Project
from kube32.testing.parts import I2cPart, Nack, SpiPart, UartPart, Write
from kube32.testing.rig.workload import Response

__all__ = [
    "I2cPart",
    "LogLine",
    "MqttMessage",
    "Nack",
    "PinChange",
    "Project",
    "Response",
    "SpiPart",
    "StepFailed",
    "UartPart",
    "Write",
]
