"""Runs a command on Linux and adopts its orphans, so that their CPU time counts as that of this process's children.

A worker of pytest-xdist cannot do so itself: reaping every child would take exit codes away from its tests.
"""

import ctypes
import os
import signal
import sys

# The command finds this process's ID here.
VARIABLE = "KUBE32_TEST_SUBREAPER"
_PR_SET_CHILD_SUBREAPER = 36


def main(command: list[str]) -> int:
    if ctypes.CDLL(None, use_errno=True).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot become a subreaper")
    child = os.posix_spawn(command[0], command, os.environ | {VARIABLE: str(os.getpid())})
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C reaches the command too, which then exits
    while True:
        pid, status = os.wait()
        if pid == child:
            return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
