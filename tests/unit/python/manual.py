"""The manual's Python code for pods."""

import re

from tests.support.manual import MANUAL


def python_blocks(pattern):
    pages = sorted(MANUAL.glob(pattern))
    blocks = [each for page in pages for each in re.findall(r"(?ms)^```python\n(.*?)^```", page.read_text())]
    return [block for block in blocks if "kube32.conformance" not in block]
