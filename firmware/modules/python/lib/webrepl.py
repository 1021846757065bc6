"""What a board's boot.py usually calls. A pod runs only the code that reaches it through the API server."""


def start(port: int = 8266, password: str | None = None, accept_handler: object = None) -> None:
    """Opens no port, and says so in the log."""
    print("[python] a pod has no WebREPL: use kube32-cli repl")


def stop() -> None:
    """Does nothing."""
