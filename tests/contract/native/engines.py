"""Runs a script of k32core on the emulated Xtensa, with a choice of engine for each of its modules."""

from tests.contract.firmware import emulated

# Each pauses at every poll. With little fuel, short programs reach a poll too.
BYTECODE = "slice=1"
NATIVE = "slice=1 engine=native"
NATIVE_OFTEN_PAUSED = f"{NATIVE} fuel=3"
ALTERNATING = "slice=1 engine=alternating"
OUTSIDE = "trap out of bounds memory access"


def run(lines, options, folder):
    """The answers, and how often a call began or resumed in native code."""
    script = [f"{line} {options}" if line.startswith(("module ", "probe ")) else line for line in lines]
    path = folder / "native-script.txt"
    path.write_text("".join(f"{line}\n" for line in [*script, "entries"]))
    done = emulated("script", path)
    *answers, entries = done.stdout.decode().splitlines() or [""]
    assert len(answers) == len(lines), (done.returncode, script[len(answers) :][:2], done.stderr)
    return answers, int(entries.split()[1])


def differences(lines, answers, expected):
    return [
        f"{line}: {ours}, expected {theirs}"
        for line, ours, theirs in zip(lines, answers, expected, strict=True)
        if ours != theirs
    ]


def call(export, argument):
    return f"call {export} i32:{argument % 2**32:08x}"
