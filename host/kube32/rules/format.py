"""The constants of the compiled form. examples/build.py passes each to the module's source as a macro."""

from typing import Final

# The module runs programs with each of these. One without rules has the first, so that every module runs it.
# Any other has the last, which the modules that send no verdicts refuse.
MAGIC, MAGIC_2, MAGIC_3 = (int.from_bytes(each, "little") for each in (b"K3R1", b"K3RB", b"K3RC"))
FILE_VARIABLE: Final = "RULES_FILE"
CHECKPOINT_VARIABLE: Final = "RESTORED_FROM"
PROGRAM_PATH: Final = "/rules/program"
MAX_PROGRAM_BYTES: Final = 2048
MAX_RULES: Final = 48
MAX_DEVICES: Final = 16
# What the module's large build has in place of MAX_DEVICES.
MAX_DEVICES_LARGE: Final = 32
MAX_OUTPUT_NAME: Final = 24
MAX_READINGS: Final = 32
NONE: Final = 255
ZONE_START_MINUTE: Final = 28_401_120  # 2024-01-01T00:00Z

RULE_HOLDS, RULE_REPEATS, RULE_FIRES_AT_START, RULE_FAILSAFE_ON, RULE_FAILSAFE_KEEP = 1, 2, 4, 8, 16
# Its actions only set a state, so it fires again when a driver has lost that.
RULE_SETS_STATE: Final = 32
# Each alternative of its `when` fires by itself.
RULE_ON_CHANGE: Final = 64
# Its commands count as a person's.
RULE_MANUAL: Final = 128

OP_LESS, OP_MORE, OP_EQUAL, OP_TRUE, OP_BETWEEN, OP_AT, OP_SUN_BETWEEN, OP_SUN_AT = range(8)
# The anchors of a term with the sun: that of its start, and above it that of its end.
FROM_MIDNIGHT, FROM_SUNRISE, FROM_SUNSET = range(3)
ANCHOR_BITS, ANCHOR_MASK, ENDS_NEXT_DAY = 2, 3, 16
# TERM_OR ends a conjunction, and TERM_LAST the condition.
TERM_OP, TERM_NOT, TERM_OR, TERM_LAST = 7, 8, 16, 32
# Its alternative of `when` counts only at the moment at which it becomes true.
TERM_EVENT: Final = 64

# DO_OVERRIDE comes last in a rule, and has the duration of its `override`.
DO_OFF, DO_ON, DO_TOGGLE, DO_SEND, DO_ADD, DO_WAIT, DO_BLOCK, DO_OVERRIDE = range(8)
# The argument of an `off` that ends an `on` of its own sequence, and so stops no other sequence.
OFF_ENDS_OWN: Final = 1
# In the argument of an `on`, this bit makes the percentage a fan's speed instead of a brightness.
ON_SETS_SPEED: Final = 128
# The value of a DO_SEND that turns something off, so that a dropped sequence still sends it.
SEND_IS_OFF: Final = 1
# The same, if the first step turns that on. A second start does not send it.
SEND_ENDS_FIRST_STEP: Final = 2
ACTION_KIND, ACTION_LAST = 7, 8
# A further kind, which has no Device.
DO_STOP: Final = 16
ACTION_FADES: Final = 32
# In the kind of a rule's first action: what a start does while the sequence runs, unless it overlaps.
FIRST_RESTARTS, FIRST_IGNORES = 64, 128

READING_NUMBER, READING_PRESS, READING_TEXT, READING_HEALTH = range(4)
# Whether a sequence runs. It has no Device either.
READING_RUNNING: Final = 4
# Added to the number of an output's entry, it is the kind of that output's level.
READING_LEVEL: Final = 128
