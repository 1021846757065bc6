"""Code that is nested beyond Python's recursion limit is accepted or gets an error at its line."""

import pytest

from kube32.console.errors import UserError
from kube32.python import program

pytestmark = pytest.mark.tier("slow")
VIPER = "import micropython\n@micropython.viper\ndef f(a: int) -> int:\n    return %s\n"
URL = "import requests\na = 1\n\nrequests.get(%s)\n"
MAIN_TEST = "import requests\na = 1\n\nrequests.get(%s)\nif __name__ == %s: pass\n"


@pytest.mark.parametrize("frame", [VIPER, URL, MAIN_TEST], ids=["viper", "url", "main test"])
@pytest.mark.parametrize("step", [" + a", ".b", "[0]"])
@pytest.mark.parametrize("name", ["main.py", "other.py"])
def test_the_error_has_the_file_and_the_line(tmp_path, frame, step, name):
    (tmp_path / "main.py").write_text("import other")
    (tmp_path / name).write_text(frame.replace("%s", "a" + step * 600))
    with pytest.raises(UserError, match="nested too deeply") as raised:
        program.read(tmp_path / "main.py")
    assert (raised.value.file, raised.value.line) == (tmp_path / name, 4)


@pytest.mark.parametrize("expression", ["a" + "[0]" * 40, "-" * 40 + "a"], ids=["subscripts", "signs"])
def test_viper_takes_no_exponential_time(tmp_path, expression):
    (tmp_path / "main.py").write_text(VIPER % expression)
    assert not program.read(tmp_path / "main.py").warnings
