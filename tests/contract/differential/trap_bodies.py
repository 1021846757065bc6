"""Function bodies that trap, each with the opcode of the instruction that does."""

UNREACHABLE, LOAD, LOAD8, STORE, DIVIDE = 0x00, 0x28, 0x2D, 0x36, 0x6E
WORK = "(i32.store (i32.const 0) (local.get 0))"
# The argument is PAGE: true as a condition, out of bounds as an address.
TRUE, FALSE = "(local.get 0)", "(i32.eqz (local.get 0))"
BODIES = {
    "taken branch": (f"(block (br_if 0 {TRUE}) {WORK} return) unreachable", UNREACHABLE),
    "branch not taken": (f"(block (br_if 0 {FALSE}) unreachable) {WORK}", UNREACHABLE),
    "outer block": (f"(block (block (br_if 1 {TRUE}) {WORK}) return) nop unreachable", UNREACHABLE),
    "two jumps": (f"(block (block (br_if 0 {TRUE}) return) (br 0) unreachable) unreachable", UNREACHABLE),
    "after a loop": (f"(loop {WORK} (br_if 0 {FALSE})) unreachable", UNREACHABLE),
    "then": (f"(if {TRUE} (then (local.set 0 (i32.const 1)) unreachable)) {WORK}", UNREACHABLE),
    "else": (f"(if {FALSE} (then {WORK}) (else unreachable))", UNREACHABLE),
    "first of two": (f"(if {TRUE} (then unreachable) (else unreachable))", UNREACHABLE),
    "second of two": (f"(if {FALSE} (then unreachable) (else unreachable))", UNREACHABLE),
    "taken of two": (f"(block (br_if 0 {TRUE}) unreachable) unreachable", UNREACHABLE),
    "not taken of two": (f"(block (br_if 0 {FALSE}) unreachable) unreachable", UNREACHABLE),
    "load from a sum": ("(drop (i32.load (i32.add (local.get 0) (i32.const 4))))", LOAD),
    "byte from a sum": ("(drop (i32.load8_u (i32.add (local.get 0) (i32.const 70000))))", LOAD8),
    "load from a constant": ("(drop (i32.load offset=8 (i32.const -4)))", LOAD),
    "load as an operand": (
        "(i32.store (i32.const 0) (i32.add (local.get 0) (i32.load (local.get 0))))",
        LOAD,
    ),
    "load as a condition": ("(if (i32.load (local.get 0)) (then unreachable))", LOAD),
    "store": ("(i32.store (local.get 0) (i32.const 1))", STORE),
    "division": (f"(local.set 0 (i32.div_u (local.get 0) {FALSE})) {WORK}", DIVIDE),
}
