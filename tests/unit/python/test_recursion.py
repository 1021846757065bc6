"""Recursion in C ends in a RuntimeError, at the same depth on every node."""

import re

from tests.unit.python import small_board
from tests.unit.python.rig import Pod, packed

from kube32.contract import paths
from kube32.python.packing import archive

PRELUDE = """
import gc, json, re, sys, uctypes
def nest(wrap, depth, value=0):
    for _ in range(depth):
        value = wrap(value)
    return value
def special(name, function):
    return type("A", (), {name: function})()
def twice(wrap, depth):
    return nest(wrap, depth), nest(wrap, depth)
def loop(name, use):
    return use(special(name, lambda self, *_: use(self)))
def own_call():
    instance = special("x", 0)
    type(instance).__call__ = instance
    instance()
def own_constructor():
    class A: pass
    A.__init__ = A
    A()
def again(through):
    through(lambda *_: again(through))
def compare(pair): return pair[0] == pair[1]
def order(pair): return pair[0] < pair[1]
def bound(function): return special("f", classmethod(function)).f
"""
CASES = [
    "compare(twice(lambda x: [x], n))",
    "order(twice(lambda x: (x,), n))",
    "compare(twice(lambda x: {0: x}, n))",
    "compare(twice(lambda x: frozenset([x]), n))",
    "compare(twice(lambda x, L=type('L', (list,), {}): L([x]), n))",
    "hash(nest(lambda x: (x,), n))",
    "hash(nest(lambda x, T=type('T', (tuple,), {}): T([x]), n))",
    "repr(nest(lambda x: {0: x}, n))",
    "repr(nest(ValueError, n))",
    "json.dumps(nest(lambda x: [x], n))",
    "list(nest(lambda x: map(abs, x), n, [1]))",
    "list(nest(zip, n, [1]))",
    "list(nest(lambda x: map(abs, (y for y in x)), n, [1]))",
    "nest(bound, n, lambda *_: 0)()",
    "nest(bound, n, nest).__name__",
    "nest(lambda x: type('A', (x, object), {}), n, object)().__class__",
    "('{:' * n + '}' * n).format(*[''] * n)",
    "re.compile('(?:' * n + ')' * n)",
    "eval('[' * n + ']' * n)",
    "eval('not ' * n + 'nest')",
    "eval('abs(' * n + '1' + ')' * n)",
    "exec(''.join(' ' * i + 'for _ in ():\\n' for i in range(min(n, 150))) + ' ' * n + 'pass')",
    "uctypes.sizeof(nest(lambda x: {'a': (0, x)}, n, {'a': 0}))",
    "own_call()",
    "own_constructor()",
    "loop('__getattr__', lambda a: a.x)",
    "loop('__add__', lambda a: a + 1)",
    "loop('__eq__', lambda a: [a] == [1])",
    "loop('__hash__', lambda a: {a: 1})",
    "loop('__len__', len)",
    "loop('__getitem__', lambda a: a[0])",
    "loop('__str__', lambda a: '%s' % a)",
    "loop('__iter__', list)",
    "again(lambda f: sorted([1, 2], key=f))",
    "again(lambda f: re.sub('a', f, 'a'))",
    "again(lambda f: eval('f()', {'f': f}))",
    "again(lambda f: max([1], key=lambda _: ('%f' % 1.5, 7**99, gc.collect(), f())))",
    "again(lambda f: max([1], key=lambda _: (__import__('typing'), sys.modules.clear(), f())))",
]
TRIAL = """
for number, case in enumerate(cases):
    for n in (5, 10, 20, 30, 40, 60, 90, 200):
        try:
            case(n)
        except RuntimeError:
            print(number, n)
            break
"""


def test_every_recursion_raises_at_the_same_depth_as_in_the_simulator(tmp_path):
    source = f"{PRELUDE}\ncases = [{', '.join(f'lambda n: {case}' for case in CASES)}]{TRIAL}"
    # An eighth of the stack must remain, for recursions that this list lacks.
    with small_board.runner(tmp_path, small_board.STACK * 7 // 8) as run:
        log = run(packed(source, archive.EXITS_AT_END).decode())
    assert [line.split()[0] for line in log] == [str(number) for number in range(len(CASES))], "\n".join(log)
    assert Pod(source, memory=small_board.MEMORY).log == log


def test_a_regular_expression_matches_a_long_line(tmp_path):
    source = """
        import re
        for pattern in ("(.*)=", "([^=]*)=", "(x+?)=", "((?:xx)*)="):
            print(len(re.match(pattern, "x" * 2000 + "=").group(1)))
        try:
            re.match("(a*)*", "aaa")
        except RuntimeError:
            print("endless")
    """
    with small_board.runner(tmp_path) as run:
        assert run(packed(source, archive.EXITS_AT_END).decode()) == [*["2000"] * 4, "endless"]


DEPTHS = """
def deepest(nest):
    for depth in range(1, 999):
        try:
            nest(depth)
        except RuntimeError:
            return depth - 1
def function(n): return n and function(n - 1)
def built_in(n): return n and max([n - 1], key=built_in)
class Stage:
    def __init__(self, n): self.n = n
    def __len__(self): return self.n and len(Stage(self.n - 1))
    @property
    def value(self): return self.n and Stage(self.n - 1).value
def data(n):
    first = second = 0
    for _ in range(n):
        first, second = [first], [second]
    return repr(first), first == second
print(*[deepest(nest) for nest in (function, lambda n: Stage(n).value, lambda n: len(Stage(n)), built_in, data)])
"""


def test_the_manual_has_the_measured_depths():
    row = re.search(r"\| Nested calls \|(.*)", (paths.ROOT / "docs/reference/python.md").read_text())[1]
    stated = [int(each) for each in re.findall(r"(\d+) (?:functions|getters|special|calls|levels)", row)]
    measured = [int(each) for each in Pod(DEPTHS).log[0].split()]
    assert all(least <= found < 1.5 * least for least, found in zip(stated, measured, strict=True)), measured
