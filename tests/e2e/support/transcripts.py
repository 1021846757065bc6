"""Compares command output with the transcripts in the manual."""

import re

# Ports, timings, sizes and digests vary between runs.
_VARIABLE = re.compile(r"\S*\d\S*")
# These counters prove that a pod kept its state, so they must match exactly.
_COUNTER = re.compile(r'(?:visitor |guest |"count":|"restored":)\d+')
# A fast migration may finish before the client observes these phases.
_TRANSIENT_PHASE = re.compile(r"\d+ ms +(Pending|Saving|Moving)")


def comparable(lines: list[str]) -> list[list[str]]:
    """Each line's words with variable values masked, followed by its exact counters."""
    return [
        _VARIABLE.sub("#", line).split() + _COUNTER.findall(line)
        for line in lines
        if not _TRANSIENT_PHASE.search(line)
    ]
