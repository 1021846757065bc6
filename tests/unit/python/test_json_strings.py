"""json.loads gives valid UTF-8 for each escape."""

import json

from tests.unit.python.rig import Pod


def test_a_surrogate_pair_is_one_character_and_half_a_pair_is_replaced():
    whole = ["\U0001f600", "a\U00010000\U0010ffff\ud7ff\ue000b", "\xe4" * 20 + "\U0001f600"]
    halves = {
        "12345\ud83d": "12345\ufffd",
        "\ude00\ud83dx": "\ufffd\ufffdx",
        "\ud83d\U0001f600": "\ufffd\U0001f600",
    }
    source = (
        f"import json\nfor text in json.loads({json.dumps([*whole, *halves])!r}): print(text.encode().hex())"
    )
    assert Pod(source).log == [text.encode().hex() for text in (*whole, *halves.values())]
