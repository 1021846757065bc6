"""What a user can allow `deploy` and `rules apply` to do. Each consent lifts one kind of refusal."""

from enum import StrEnum


class Consent(StrEnum):
    """The value is the command's option."""

    SAME_PROJECT = "--same-project"
    TAKE_OVER = "--take-over"
    OVERWRITE_SECRET = "--overwrite-secret"
    BREAK_DEPENDENTS = "--break-dependents"
    LOSE_VALUES = "--lose-values"
    LOSE_FILES = "--lose-files"
