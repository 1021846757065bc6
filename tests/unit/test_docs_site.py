"""The site shows a page as GitHub does."""

import runpy

from kube32.contract.paths import ROOT

for_python_markdown = runpy.run_path(str(ROOT / "scripts/docs_site.py"))["for_python_markdown"]


def test_a_command_in_a_table_keeps_its_pipe():
    page = "| `a \\| b` | x \\| y |\n\n```\n| `a \\| b` |\n```\n"
    assert for_python_markdown(page) == "| `a | b` | x \\| y |\n\n```\n| `a \\| b` |\n```\n"


def test_a_code_block_stays_in_its_list_item():
    page = "1. Run:\n\n   ```\n   - a\n     b\n   ```\n\nText\n\n```\n- a\n  b\n```\n"
    expected = "1. Run:\n\n    ```\n    - a\n      b\n    ```\n\nText\n\n```\n- a\n  b\n```\n"
    assert for_python_markdown(page) == expected
