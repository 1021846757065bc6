"""How a verb of kaironctl fails: with one line, and an exit code."""


class CtlError(Exception):
    """`code` is 1 if the cluster refused, 2 if the arguments or the connection are wrong.

    `status` is the HTTP status with which the dashboard reports it.
    """

    def __init__(self, message: str, code: int = 1, status: int = 400) -> None:
        super().__init__(message)
        self.code, self.status = code, status
