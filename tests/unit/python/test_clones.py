"""Pods that are restored from one snapshot."""

import itertools

import pytest
from tests.unit.python.rig import Pod


def drawn_by_a_clone(seeding, entropy):
    main = f"import random, time\n{seeding}\nrandom.random()\ntime.sleep(1)\nprint(random.getrandbits(30))"
    numbers = itertools.repeat(4)
    pod = Pod(main, k32_random=lambda _: next(numbers))
    numbers = itertools.count(entropy)
    pod.call("k32_restored")
    return pod.run(1100).log


@pytest.mark.parametrize("seeding", ["", "random.seed(7); random.seed()"])
def test_clones_draw_different_random_numbers(seeding):
    assert drawn_by_a_clone(seeding, 100) != drawn_by_a_clone(seeding, 200)


def test_a_program_with_its_own_seed_keeps_its_sequence():
    alone = Pod("import random\nrandom.seed(7)\nrandom.random()\nprint(random.getrandbits(30))").log
    assert drawn_by_a_clone("random.seed(7)", 100) == alone
