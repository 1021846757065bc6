"""Latin-1 and larger text from Python, and a program's crash on its screen."""

import pytest
from tests.unit.python.project_rig import App, project

from kube32.contract.hardware import LATIN1_FONT
from kube32.model.hardware.screen import Screen

IMPORTS = "from kube32 import every, keyboard, screen; screen.size(), keyboard.read()\n"


@pytest.fixture
def run(tmp_path):
    return lambda main, **options: App(project(tmp_path / "app", main), tmp_path, **options)


@pytest.mark.parametrize("size", [1, 2, 3, 4, 8])
def test_every_pixel_of_text(run, size):
    text = "".join(map(chr, LATIN1_FONT)) if size < 3 else "Straße"
    width, height = 6 * size * (len(text) + 2), 8 * size + 4
    app = run(
        f"{IMPORTS}screen.text(-1, 2, {text + '€'!r}, 0x1234, 0xabcd, {size})", screen=Screen(width, height)
    )
    expected = Screen(width, height)
    for cell, character in enumerate(text + "?"):
        for y, row in enumerate(LATIN1_FONT[ord(character)] + b"\0"):
            for x in range(6):
                color = 0x1234 if row << x & 0x10 else 0xABCD
                expected.fill((6 * cell + x) * size - 1, y * size + 2, size, size, color)
    assert (app.log, app.screen.pixels) == ([], expected.pixels)


def test_small_ascii_does_not_load_the_font(run):
    app = run(f"{IMPORTS}import sys\nscreen.text(0, 0, 21.5)\nprint('kube32._glyphs' in sys.modules)")
    assert app.screen.shows("21.5") and app.log == ["False"]


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        ("screen.text(0, 0, 'a', size=9)", ["main.py:2: ValueError: size must be from", "1 to 8"]),
        ("a = ()\nwhile True: a = (a,)", ["MemoryError"]),
    ],
)
def test_a_crash_shows_until_the_restart(run, line, shown):
    app = run(IMPORTS + line)
    assert app.exit_code == 1 and all(map(app.screen.shows, shown))
    assert not any(run(IMPORTS, screen=app.screen).screen.pixels)


def test_a_failed_key_shows_but_a_failure_in_the_background_does_not(run):
    app = run(f"{IMPORTS}every(0.03)(lambda: 1 / 0)\nkeyboard.on_key(lambda key: {{}}[key])").run(200)
    assert "ZeroDivisionError" in app.log[0] and not any(app.screen.pixels)
    app = run(f"{IMPORTS}keyboard.on_key(lambda key: {{}}[key])")
    app.keys.append("x")
    assert app.run(200).screen.shows("main.py:2: KeyError: x")


def test_a_program_that_shares_the_screen_erases_nothing(run):
    screen = Screen(240, 135, b"\1" * 64800)
    assert all(run("from kube32 import screen; screen.size()", screen=screen).screen.pixels)
