"""How a verb of kube32-cli fails: with one line for the user, and an exit code."""


class CliError(Exception):
    """`code` is 1 if the cluster refused, 2 if the arguments, a file or the connection are wrong."""

    def __init__(self, message: str, code: int = 2) -> None:
        super().__init__(message)
        self.code = code
