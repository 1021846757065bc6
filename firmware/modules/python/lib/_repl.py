"""Evaluates the input of kube32-cli repl. The file has an identifier, a line break and the source."""


def run(names: dict) -> None:
    with open("/python/repl") as file:
        print("[python] input", file.readline().strip())
        source = file.read()
    try:
        code = compile(source, "<stdin>", "eval")
    except SyntaxError:
        code = compile(source, "<stdin>", "exec")
    if (value := eval(code, names)) is not None:
        print(repr(value))
