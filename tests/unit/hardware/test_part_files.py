"""Mistakes in the definition of a simulated I2C part."""

import pytest

from kube32.model.hardware.parts import normalized


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"channel": "2"}, "channel"),
        ({"address": "0x40"}, "address"),
        ({"registers": {"0x10": ["1"]}}, "registers.0x10"),
        ({"values": {"grams": {"register": 0, "scale": "0.5"}}}, "values.grams.scale"),
    ],
)
def test_a_quoted_number_names_the_field_and_the_type(fields, field):
    with pytest.raises(ValueError, match=f"invalid part: {field} must be a number, without quotes"):
        normalized("scale", {"address": 0x40, **fields})
