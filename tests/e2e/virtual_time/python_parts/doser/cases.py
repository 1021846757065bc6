"""The pump runs in a sweep only if the replay has the probe's later reply. test_python_parts.py runs this case."""

import pytest

from kube32.pytest import I2cPart


class Probe(I2cPart):
    is_dry = False

    def transfer(self, written, count):
        return bytes([self.is_dry])


@pytest.mark.kube32_faults
def test_it_doses_once(project):
    probe = project.attach(Probe(0x20))
    project.advance("5s")
    probe.is_dry = True
    project.advance("3m")
    assert [change.level for change in project.changes(15)] == [1, 0]
