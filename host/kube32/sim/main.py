"""Starts the command kube32-sim."""

import os


def main() -> None:
    """Entry point of the script kube32-sim."""
    try:
        # In here, since on a busy machine it takes seconds, and Ctrl-C then is to end quietly too.
        from kube32.system import virtual_time

        if os.environ.get(virtual_time.VARIABLE):
            virtual_time.prepare()
        from kube32.client.quick_import import collect_seldom

        collect_seldom()
        from kube32.console.terminal import escape_output
        from kube32.sim.command import run
    except KeyboardInterrupt:
        raise SystemExit(130) from None
    escape_output()
    run()
