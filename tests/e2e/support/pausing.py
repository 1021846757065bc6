"""Makes a process slow to respond, as a chip is that has other work."""

import random
import signal
import threading
from contextlib import contextmanager


@contextmanager
def pausing(process, seed=1, awake_s=0.15):
    """Suspends it for 1 to 3 s at a time."""
    chance, done = random.Random(seed), threading.Event()

    def pause():
        while not done.wait(awake_s):
            process.send_signal(signal.SIGSTOP)
            done.wait(chance.uniform(1, 3))
            process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=pause)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
