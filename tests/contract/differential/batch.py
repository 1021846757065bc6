"""Puts generated programs into one module, to share the cost of loading it. A program depends only on its seed."""

from random import Random

from tests.contract.differential import superinstructions
from tests.contract.differential.engines import Case
from tests.contract.differential.programs import (
    ADD,
    BLOCK,
    BR_IF,
    BR_TABLE,
    CALL,
    CONST,
    END,
    GET,
    GLOBAL_GET,
    GLOBAL_SET,
    I64_CONST,
    IDENTITIES,
    LOOP,
    MUTABLE_GLOBALS,
    NE,
    PARAMS,
    PREFIX,
    RETURN,
    SET,
    SHAPES,
    TEE,
    TYPE_INDEX,
    TYPES,
    Function,
    constant,
)
from tests.contract.modules_gen import F32, F64, I32, I64, LOADS, NUMBERS, s64, section, u32, vector

_PAGES = 2
_MEMORY_BYTES = _PAGES * 65536
_SIZES, _HELPER_SIZES = (10, 25, 15), (5,)
# Each program is called once with each address for its locals. The arguments are the data at that address.
_ROUNDS = (256, 512, 768)
_DATA = Random(0).randbytes(512) + bytes(256) + bytes((3, 0, 0, 0, 0, 0, 0, 0)) * 32
_GLOBALS = [(kind, constant(Random(number), kind)) for number, kind in enumerate(NUMBERS * 3)]
_AS_I64 = {I32: (0xAD,), I64: (), F32: (0xBC, 0xAD), F64: (0xBD,)}
# local 1 = rotl((local 1 ^ the value) * an odd number, 29)
_HASH = (GET, 1, 0x85, I64_CONST, *s64(0x2545F4914F6CDD1D), 0x7E, I64_CONST, 29, 0x89, SET, 1)
# The same with an addition, where a 64-bit multiplication is slow.
ADDING_HASH = (*_HASH[:-6], 0x7C, *_HASH[-5:])


def batch(seeds: range, memory_hash: tuple[int, ...] = _HASH) -> Case:
    """`run(seed)` resets the state and runs a program; `digest(seed)` then hashes every global and memory byte."""
    functions = [((shape, shape), _body(*(GET, 0) * len(shape))) for shape in SHAPES[:IDENTITIES]]
    programs = []
    for seed in seeds:
        random, helper = Random(seed), None
        if seed % 4 == 0:
            results = random.choice(SHAPES[: random.choice((IDENTITIES, len(SHAPES)))])
            helper = len(functions), results
            functions.append(((PARAMS, results), Function(random, results).body(_HELPER_SIZES)))
        program = Function(random, (I64,), helper)
        results, body = superinstructions.function(
            random, superinstructions.ROWS[seed % len(superinstructions.ROWS)]
        )
        program.call_function(len(functions), results)
        functions.append(((PARAMS, results), body))
        if seed % 199 == 0:
            program.force_long_branches()
        programs.append(len(functions))
        functions.append(((PARAMS, (I64,)), program.body(_SIZES)))
    dispatch = len(functions)
    functions.append(((PARAMS, (I64,)), _dispatch(programs)))
    functions += [(((I32,), (I64,)), body) for body in (_run(seeds.start, dispatch), _digest(memory_hash))]
    calls = [(export, seed) for seed in seeds for export in ("run", "digest")]
    return Case(_module(functions), calls, _MEMORY_BYTES)


def _body(*code: int) -> bytes:
    """With one i64 local after the parameters."""
    return u32(len(code) + 4) + bytes((1, 1, I64, *code, END))


def _dispatch(programs: list[int]) -> bytes:
    """Calls the program that the last global selects. Through a table, wasmtime would compile a stub for each."""
    depths = b"".join(map(u32, range(len(programs))))
    code = [
        *(BLOCK, 0x40) * len(programs),
        GLOBAL_GET,
        len(_GLOBALS),
        BR_TABLE,
        *u32(len(programs) - 1),
        *depths,
    ]
    arguments = [byte for index in range(len(PARAMS)) for byte in (GET, index)]
    for program in programs:
        code += (END, *arguments, CALL, *u32(program), RETURN)
    return _body(*code)


def _run(first: int, dispatch: int) -> bytes:
    code = [CONST, 0, CONST, 0, CONST, *s64(_MEMORY_BYTES), PREFIX, 11, 0]  # memory.fill
    for address in (0, 0xF000, 0xFFE0):
        code += (CONST, *s64(address), CONST, 0, CONST, *s64(len(_DATA)), PREFIX, 8, 0, 0)  # memory.init
    for index, (_, initial) in enumerate(_GLOBALS[:MUTABLE_GLOBALS]):
        code += (*initial, GLOBAL_SET, index)
    code += (GET, 0, CONST, *s64(-first), ADD, GLOBAL_SET, len(_GLOBALS))
    for address in _ROUNDS:
        code += (CONST, *s64(address))
        for index, kind in enumerate(PARAMS[1:]):
            code += (CONST, *s64(address), LOADS[kind][0][0], 0, 8 * index)
        code += (CALL, *u32(dispatch), *_HASH)
    return _body(*code, GET, 1)


def _digest(memory_hash: tuple[int, ...]) -> bytes:
    code = [CONST, 0, SET, 0, LOOP, 0x40]
    for offset in range(0, 64, 8):
        code += (GET, 0, LOADS[I64][0][0], 0, offset, *memory_hash)
    code += (GET, 0, CONST, *s64(64), ADD, TEE, 0, CONST, *s64(_MEMORY_BYTES), NE, BR_IF, 0, END)
    for index, (kind, _) in enumerate(_GLOBALS):
        code += (GLOBAL_GET, index, *_AS_I64[kind], *_HASH)
    return _body(*code, GET, 1)


def _module(functions) -> bytes:
    """The last two functions are the exports."""
    variables = [
        bytes((kind, n < MUTABLE_GLOBALS, *initial, END)) for n, (kind, initial) in enumerate(_GLOBALS)
    ]
    sections = {
        1: vector([bytes((0x60, len(params), *params, len(results), *results)) for params, results in TYPES]),
        3: vector([u32(TYPE_INDEX[signature]) for signature, _ in functions]),
        4: bytes((1, 0x70, 0, IDENTITIES + 1)),
        5: bytes((1, 1, _PAGES, _PAGES)),
        6: vector([*variables, bytes((I32, 1, CONST, 0, END))]),
        7: vector([b"\x03run\x00" + u32(len(functions) - 2), b"\x06digest\x00" + u32(len(functions) - 1)]),
        9: bytes((1, 0, CONST, 0, END, IDENTITIES, *range(IDENTITIES))),
        12: u32(1),
        10: vector([body for _, body in functions]),
        11: b"\x01\x01" + u32(len(_DATA)) + _DATA,
    }
    return b"\0asm\x01\0\0\0" + b"".join(section(number, content) for number, content in sections.items())
