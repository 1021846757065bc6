"""The constants that the page's module shares with Python. examples/build.py defines each as a macro."""

CONTENT_TYPE = "application/x-kube32-page"
PASSWORD_VARIABLE = "PAGE_PASSWORD"
MIN_PASSWORD_BYTES = 8
MAX_PASSWORD_BYTES = 128
GUESS_BURST = 5
GUESS_INTERVAL_S = 30
COMMAND_MS = 7000
"""For how long after its tap a command may still be carried out. The web UI has the same limit."""

MAX_DEVICES = 64
NAME_BYTES = 68
"""Of a Service's or a reading's name, with its NUL."""
OUTPUTS_PER_STATE = 4
"""The named outputs whose own reports one refresh can ask for. Each costs a call to its driver."""
BUFFER_BYTES = 6080
FIXED_BYTES = 8192
"""The module's memory without its history."""

MAX_SERIES = 8
SAMPLE_MS = 10_000
STEP_MS = 300_000
STEPS = 288
IMPORT_WINDOW_S = 120
"""For how long a new pod accepts the history of its predecessor."""
