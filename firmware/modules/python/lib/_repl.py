"""Evaluates the input of kube32-cli repl: a line with an identifier, the source, and optionally library modules."""

import builtins

import _k32


def _help(value: object = None) -> None:
    print("dir() lists the program's variables" if value is None else " ".join(dir(value)))


def run(names: dict) -> None:
    builtins.help = _help
    source = ""
    with open("/python/repl") as file:
        print("[python] input", file.readline().strip())
        while (line := file.readline()) not in ("", "#library\n"):
            source += line
        _k32.archive(file.tell() if line else 0)
    try:
        code = compile(source, "<stdin>", "single")
    except SyntaxError:
        code = compile(source, "<stdin>", "exec")
    exec(code, names)
