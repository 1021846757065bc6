"""The top-level command of a program, which handles the errors of all its subcommands."""

from typing import Any

import click

from kube32.console.errors import UserError
from kube32.console.messages import Messages


class Program(click.Group):
    """Prints a user's error as one message, and exits with its code.

    `refusals` are the errors of a server, which give exit code 1. Ctrl-C gives 130, or click's 1 with `aborts`.
    """

    def __init__(
        self,
        *arguments: Any,
        messages: Messages,
        refusals: tuple[type[Exception], ...] = (),
        aborts: bool = False,
        **options: Any,
    ) -> None:
        super().__init__(*arguments, **options)
        self._messages = messages
        self._refusals = refusals
        self._aborts = aborts

    def invoke(self, ctx: click.Context) -> Any:
        """As click.Group.invoke."""
        try:
            return super().invoke(ctx)
        except UserError as error:
            message, code = str(error), int(error.code)
        except self._refusals as error:
            message, code = str(error), 1
        except BrokenPipeError:  # the reader of the output has exited, so click ends without a message
            raise
        except OSError as error:
            message, code = _described(error), 2
        except KeyboardInterrupt:
            if self._aborts:
                raise
            raise SystemExit(130) from None
        self._messages.say(message)
        raise SystemExit(code)


def _described(error: OSError) -> str:
    if error.filename:
        return f"{error.filename}: {error.strerror}"
    return str(error) or type(error).__name__
