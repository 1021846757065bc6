"""Parts that a test writes in Python: docs/reference/pytest.md. The nodes forward each transfer to them."""

from kube32.testing.parts.base import I2cPart, Nack, Part, SpiPart, UartPart
from kube32.testing.parts.writes import Write

__all__ = ["I2cPart", "Nack", "Part", "SpiPart", "UartPart", "Write"]
