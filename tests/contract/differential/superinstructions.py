"""Writes a function that the translator turns into a given row of sequences.inc, with random operands.

An op's label says where its operands come from (a: accumulator, s: slot, i and w: constants, k: constant address) and
where its result goes. Each op becomes the WebAssembly instructions that are translated to it.
"""

import re
from random import Random

from kube32_build.compile.build import ROOT
from wasmtime import wat2wasm

from tests.contract.modules_gen import F32, I32, I64

_TABLE = (ROOT / "firmware/src/wasm/sequences.inc").read_text(encoding="utf-8")
ROWS = [
    tuple(op for op in row.split(", ") if op != "none")
    for row in re.findall(r"^K32_SEQUENCE\((.*)\)", _TABLE, re.M)
]

# The parameters are those of every generated function. Parameter 0 is where it stores its locals.
_HEAD = "(param i32 i64 f32 i32 f64) {} (local i32 i32 i32 i32 i32 i64 i64 f32 f32)"
_LOCALS = {"i32": (3, 5, 6, 7), "i64": (1, 10, 11), "f32": (2, 12, 13)}
_POINTER, _TURNS = 8, 9
# Words that are 0 or 3 lie here, so a loaded value is a valid address too.
_SMALL_WORDS = 0xF300
# Instructions that pass a value through the accumulator and are in no row.
_UNFUSED = {"i32": "i32.popcnt", "i64": "i64.popcnt", "f32": "f32.floor"}
# The same, without losing bits.
_KEEPS = {
    "i32": "f32.reinterpret_i32 i32.reinterpret_f32",
    "i64": "f64.reinterpret_i64 i64.reinterpret_f64",
    "f32": "i32.reinterpret_f32 f32.reinterpret_i32",
}
_CLASSES = {"32": "i32", "64": "i64", "f32": "f32"}
# X and Y are the operands of the label's form. S is another slot, I and W are constants, P is the pointer.
_FUSED = {
    "load_32": "X Y i32.add i32.load",
    "load_8": "X Y i32.add i32.load8_u",
    "index": "X i32.const 2 i32.shl W i32.add",
    "load_index": "X i32.const 2 i32.shl I i32.add i32.load",
    "store_32_sum": "P I i32.add X i32.store",
    "store_8_sum": "P I i32.add X i32.store8",
    "add_shl": "X I i32.shl S i32.add",
    "xor_shl": "X I i32.shl S i32.xor",
    "xor_shr": "X I i32.shr_u S i32.xor",
    "mul_add_i32": "X Y i32.mul S i32.add",
    "sub_from": "Y X i32.sub",
    "shl_of": "Y X i32.shl",
    "div_s_by": "X Y i32.div_s",
    "div_u_by": "X Y i32.div_u",
    "rem_s_by": "X Y i32.rem_s",
    "rem_u_by": "X Y i32.rem_u",
}


class _Writer:
    def __init__(self, random: Random, small: bool) -> None:
        self.random, self.small = random, small
        self.code: list[str] = []
        # The instructions and type of the value in the accumulator, and the local that holds it too.
        self.pending: tuple[str, str] | None = None
        self.twin: int | None = None
        self.read: list[int] = []
        self.returns: str | None = "i32"

    def slot(self, kind: str) -> int:
        return self.random.choice([n for n in _LOCALS[kind] if n != self.twin and n not in self.read[-1:]])

    def operand(self, letter: str, kind: str, address: bool = False) -> str:
        if letter == "s":
            self.read.append(_POINTER if address else self.slot(kind))
            return f"local.get {self.read[-1]}"
        if letter == "k":
            return f"i32.const {_SMALL_WORDS + 8 * self.random.randrange(8)}"
        if letter == "i":
            return (
                f"{kind}.const {self.random.choice((1, 2, 3) if self.small else (1, 2, 7, 31, 255, 32767))}"
            )
        if letter == "w":
            return f"{kind}.const {self.random.choice((32768, 40004) if self.small else (65535, -70001, 2**31 - 1))}"
        if self.pending:
            (code, found), self.pending = self.pending, None
            return f"{code} i32.wrap_i64" if (found, kind) == ("i64", "i32") else code
        if self.twin is None and kind == "i32":
            self.twin = self.slot(kind)  # the rotation is by 0 bits, and is in no row
            return f"local.get {self.slot(kind)} local.get {_POINTER} i32.rotr local.tee {self.twin}"
        if self.twin is not None:
            return f"local.get {self.twin}" + " i32.wrap_i64" * (
                kind == "i32" and self.twin in _LOCALS["i64"]
            )
        return f"local.get {self.slot(kind)} {_UNFUSED[kind]}"

    def statement(self, code: str) -> None:
        """Instructions that leave the accumulator as it is."""
        if self.pending:
            self.pending = f"{self.pending[0]} {code}", self.pending[1]
        else:
            self.code.append(code)

    def result(self, code: str, kind: str, end: str | None) -> None:
        self.flush()
        self.twin = None
        if end in ("br", "back"):
            self.code.append(f"{code} br_if {int(end == 'br')}")
        elif end is None:
            self.pending = code, kind
        else:
            self.twin = (
                self.read[0] if end == "in" else self.random.choice(sorted({*_LOCALS[kind]} - {*self.read}))
            )
            self.code.append(f"{code} local.set {self.twin}")

    def flush(self) -> None:
        if self.pending:
            (code, kind), self.pending = self.pending, None
            # Something must follow, or the last op would write the slot itself. A local is read by a unary op.
            hide = _UNFUSED[kind] if re.fullmatch(r"local.get \d+", code) else _KEEPS[kind]
            self.code.append(f"{code} {hide} local.set {self.slot(kind)}")

    def op(self, label: str) -> None:
        self.read = []
        name, end = re.fullmatch(r"(br.*|.*?)(?:_(to|in|br|back))?", label).groups()
        if found := re.fullmatch(r"(i32|i64|f32)_((?:load|store)\w*?)_([ask][asi]?)(0?)", name):
            self.access(*found.groups(), end)
        elif found := re.fullmatch(r"(i32|i64|f32)_(\w+)_([as][asiw]?)", name):
            self.numeric(*found.groups(), end)
        elif (found := re.fullmatch(r"(\w+)_([asi][asiw]?)", name)) and found[1] in _FUSED:
            self.fused(*found.groups(), end)
        elif found := re.fullmatch(r"select_(32|64)_([as])_?([si]*)", name):
            kind = _CLASSES[found[1]]
            values = " ".join(self.operand(letter, kind) for letter in found[3] or "ss")
            self.result(f"{values} {self.operand(found[2], 'i32')} select", kind, end)
        elif name.startswith(("br", "step", "ret", "call")):
            self.control(label)
        else:
            self.move(name)

    def access(self, kind: str, what: str, form: str, zero: str, end: str | None) -> None:
        address, instruction = self.operand(form[0], "i32", True), f"{kind}.{what} offset={0 if zero else 8}"
        if what.startswith("load"):
            self.result(f"{address} {instruction}", kind, end)
        else:
            self.statement(f"{address} {self.operand(form[1], kind)} {instruction}")

    def numeric(self, kind: str, what: str, form: str, end: str | None) -> None:
        source = re.search(r"_(i32|i64|f32)", what)
        operands = " ".join(self.operand(letter, source[1] if source else kind) for letter in form)
        compares = re.fullmatch(r"eq|ne|(lt|le|ge)(_[su])?", what)
        twin = self.twin
        self.result(f"{operands} {kind}.{what}", "i32" if compares else kind, end)
        if end in ("br", "back"):
            self.twin = twin

    def fused(self, name: str, form: str, end: str | None) -> None:
        letters = {"X": form[0], "Y": form[-1], "S": "s", "I": "i", "W": "w", "P": "s"}
        code = " ".join(
            self.operand(letters[word], "i32", word == "P") if word in letters else word
            for word in _FUSED[name].split()
        )
        if name.startswith("store"):
            self.flush()
            self.code.append(code)
            self.twin = None
        else:
            self.result(code, "i32", end)

    def control(self, label: str) -> None:
        if found := re.fullmatch(r"br_(if|unless)(_back)?_([as])", label):
            code = f"{self.operand(found[3], 'i32')} {'i32.eqz' * (found[1] == 'unless')} br_if {int(not found[2])}"
        elif label.startswith("step"):
            counter = self.slot("i32")
            self.twin = counter
            limit = f"{self.operand(label[-1], 'i32')} i32.ne" if label in ("step_i", "step_s") else ""
            by = -1 if label == "step_down" else 1
            code = f"local.get {counter} i32.const {by} i32.add local.tee {counter} {limit} br_if 0"
        elif label == "br_table":
            code = f"{self.operand('a', 'i32')} br_table 1 0 1"
        elif label == "ret":
            self.returns = self.pending[1] if self.pending else None
            code = f"{self.operand('a', self.returns) if self.returns else ''} return"
        elif label.startswith("ret_"):
            self.returns = _CLASSES[label[4:]]
            code = f"{self.operand('s', self.returns)} return"
        else:
            code = {"br": "br 1", "br_back": "br 0", "call": "call 0"}[label]
        self.statement(code)

    def move(self, label: str) -> None:
        kind = _CLASSES[re.search(r"_(32|64|f32)", label)[1]]
        if label.startswith("copy"):
            for _ in range(1 + label.endswith("twice")):
                self.statement(f"{self.operand('s', kind)} local.set {self.slot(kind)}")
        elif label.startswith("const"):
            self.statement(
                f"{self.operand('i' if label.endswith('_i') else 'w', kind)} local.set {self.slot(kind)}"
            )
        elif label.startswith("set"):
            self.result(self.operand("a", kind), kind, "to")
        elif label.startswith("get"):
            self.result(self.operand("s", kind), kind, None)
        elif label.startswith("global_get"):
            self.result(f"global.get {int(kind == 'i64')}", kind, None)
        else:
            self.statement(
                f"{self.operand('a' if label.endswith('_a') else 's', kind)} global.set {int(kind == 'i64')}"
            )


def function(random: Random, row: tuple[str, ...]) -> tuple[tuple[int, ...], bytes]:
    """The result types and the code section's entry of a function that runs `row` up to three times."""
    writer = _Writer(random, small=random.random() < 0.4 or any("load" in op or "store" in op for op in row))
    if row[0] == "const_64" and row[1].endswith("_sa"):  # the accumulator's value precedes the row
        writer.pending = writer.operand("a", "i64"), "i64"
    for label in row:
        writer.op(label)
    writer.flush()
    mask = 3 if writer.small else -1
    setup = [
        f"local.get 3 i32.const {random.randrange(32)} i32.rotl i32.const {mask} i32.and local.set {n}"
        for n in (5, 6, 7, 3)
    ]
    setup += [f"local.get 1 i64.const {random.randrange(64)} i64.rotl local.set {n}" for n in (10, 11)]
    setup += [f"local.get 2 f32.const {random.randrange(-9, 9)}.5 f32.mul local.set {n}" for n in (12, 13)]
    stores = [
        f"local.get 0 local.get {n} {kind}.store offset={128 + 8 * n}"
        for kind in _LOCALS
        for n in _LOCALS[kind]
    ]
    head = _HEAD.format(f"(result {writer.returns})" if writer.returns else "")
    wasm = bytes(
        wat2wasm(f"""(module (memory 2) (global (mut i32) (i32.const 0)) (global (mut i64) (i64.const 0)) (func)
            (func {head} {" ".join(setup)} i32.const {_SMALL_WORDS} local.set {_POINTER}
                block loop
                    local.get {_TURNS} i32.const 1 i32.add local.tee {_TURNS} i32.const 4 i32.eq br_if 1
                    memory.size drop
                    {" ".join(writer.code)}
                end end
                {" ".join(stores)} {f"local.get {_LOCALS[writer.returns][0]}" if writer.returns else ""}))""")
    )
    empty = b"\x02\x02\x00\x0b"  # two entries, of which the first is an empty function
    results = {None: (), "i32": (I32,), "i64": (I64,), "f32": (F32,)}[writer.returns]
    return results, wasm[wasm.index(empty) + len(empty) :]
