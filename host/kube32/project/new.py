"""Writes the folder of a new project from a template."""

import re
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import ABI, NAMES, paths
from kube32.project import editors
from kube32.project.files import MANIFEST, PYTHON_MAIN
from kube32.project.source import (
    DEVICE_TEMPLATES,
    EMPTY_TEMPLATE,
    LANGUAGE_NAMES,
    PYTHON,
    PYTHON_TEMPLATES,
    TEMPLATES,
)
from kube32.rules import zone_database
from kube32.sdk.languages import LANGUAGES
from kube32.sdk.rendering import C_HELPERS, bindings, project_file
from kube32.system import time_zone

_NAME = re.compile(r"[a-z]([a-z0-9-]{0,61}[a-z0-9])?")
# A Device's name is part of its topic and of its pod's name.
_DEVICE_NAME_LENGTH = min(ABI.limits["topic_bytes"] - len(NAMES.device_topic_prefix), 63 - len("-driver"))
_DRIVER_HEADERS = (
    *("include/answer.h", "include/idle.h", "include/request.h"),
    *("drivers/driver.h", "drivers/calibration.h", "drivers/sensor.h", "drivers/i2c_sensor.h"),
    *("drivers/own_driver.h", "drivers/own_output.h", "drivers/expiry.h", "drivers/json.h"),
    *("drivers/own_entities.h", "drivers/own_features.h", "drivers/own_settings.h"),
    *("drivers/own_commands.h", "drivers/own_description.h", "drivers/output_command.h"),
    *("drivers/output_decision.h", "drivers/output_members.h", "drivers/output_guards.h"),
    *("drivers/output_runner.h", "drivers/output_words.h"),
    *("drivers/output_part.h", "drivers/output_text.h", "drivers/pin_levels.h"),
)
_ZONE_LINE = re.compile(r"^timezone: .*", re.MULTILINE)
_SECRETS = "/secrets.yaml\n"
_NEAREST = {
    (
        "js",
        "javascript",
        "node",
        "ts",
        "typescript",
    ): "The nearest is assemblyscript, which has TypeScript's syntax",
    ("py", "python3", "micropython"): "The nearest is python",
    ("go", "golang"): "A Go module built with GOOS=wasip1 GOARCH=wasm -buildmode=c-shared can be deployed as "
    "FILE.wasm, but is too large for a board",
    ("c++", "cpp"): "The nearest is c, whose header k32_app_abi.h also works in C++",
}


def new_project(folder: Path, language: str, template: str = "http") -> None:
    """Writes a project into `folder`, which is made if it is missing. Raises UserError.

    One of DEVICE_TEMPLATES takes the `language` "", and one of PYTHON_TEMPLATES also that.
    """
    if template not in (known := (*TEMPLATES, *PYTHON_TEMPLATES, *DEVICE_TEMPLATES, EMPTY_TEMPLATE)):
        raise UserError(f'--template "{template}": the templates are {", ".join(known)}')
    if template in (*DEVICE_TEMPLATES, EMPTY_TEMPLATE):
        if language:
            raise UserError(f"the template {template} has no source code: omit --lang")
        _write(folder, _example(template) | editors.files(has_python=True))
        return
    if template in PYTHON_TEMPLATES:
        if language not in ("", PYTHON):
            raise UserError(f"the template {template} is in Python: omit --lang")
        _write(folder, _example(template) | editors.files(has_python=True))
        return
    if not language:
        raise UserError(
            f"give --lang {'|'.join(LANGUAGE_NAMES)}, "
            f"or a template without code: --template {'|'.join(DEVICE_TEMPLATES)}"
        )
    if language not in LANGUAGE_NAMES:
        nearest = next((f". {hint}" for names, hint in _NEAREST.items() if language.lower() in names), "")
        raise UserError(
            f'--lang "{language}" is not supported; the languages are {", ".join(LANGUAGE_NAMES)}{nearest}'
        )
    name = folder.resolve().name
    if not _NAME.fullmatch(name):
        raise UserError(
            f'the folder name "{name}" cannot be the name of a pod: use lower-case letters, digits and "-", '
            "beginning with a letter, at most 63 characters"
        )
    if template == "driver" and len(name) > _DEVICE_NAME_LENGTH:
        raise UserError(
            f'the folder name "{name}" is too long for a Device: use at most {_DEVICE_NAME_LENGTH} characters'
        )
    _write(folder, _python_files(name, template) if language == PYTHON else _files(name, language, template))


def _python_files(name: str, template: str) -> dict[str, str]:
    """Only a driver needs a manifest. That of the HTTP service is an example."""
    folder = "" if template == "http" else f"{template}/"
    sources = {
        PYTHON_MAIN: f"python/{template}.py",
        "README.md": "python/README.md",
        "test.yaml": f"{folder}test.yaml",
    }
    if template in ("http", "driver"):
        sources[MANIFEST] = folder + MANIFEST
    if template in ("sensor", "driver"):
        sources["thermometer.yaml"] = "thermometer.yaml"
    facts = {"name": name, "template": template, "description": TEMPLATES[template], "has_framework": True}
    files = {path: project_file(f"{source}.j2", **facts) for path, source in sources.items()}
    return files | editors.files(has_python=True) | {".gitignore": f"/build/\n{_SECRETS}"}


def _example(name: str) -> dict[str, str]:
    if name == EMPTY_TEMPLATE:
        files = {
            file: project_file(f"empty/{file}.j2") for file in ("devices.yaml", "test.yaml", "README.md")
        }
        return files | {".gitignore": f"/build/\n{_SECRETS}"}
    source = paths.ROOT / "examples" / name
    sources = [file for pattern in ("*.yaml", "*.py", "*.html", "README.md") for file in source.glob(pattern)]
    files = {file.name: _with_local_zone(file.read_text(encoding="utf-8")) for file in sources}
    return files | {".gitignore": f"/build/\n{_SECRETS}"}


def _with_local_zone(text: str) -> str:
    """If the computer's zone is unknown, the line becomes a comment, so that `check` and `deploy` ask for one."""
    if not _ZONE_LINE.search(text):
        return text
    name = time_zone.local_name()
    if zone_database.zone_named(name):
        return _ZONE_LINE.sub(f"timezone: {name}", text)
    return _ZONE_LINE.sub(r"# \g<0>  # uncomment this line, and set your own zone", text)


def _write(folder: Path, files: dict[str, str]) -> None:
    try:
        folder.mkdir(parents=True, exist_ok=True)
        if any(folder.iterdir()):
            raise UserError(f"{folder} is not empty: give the name of a new folder")
        for path, text in files.items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text, encoding="utf-8", newline="\n")
    except OSError as error:
        raise UserError(f"{error.filename or folder}: {error.strerror}") from None


def _driver_framework() -> dict[str, str]:
    """The headers that the built-in drivers share, by their paths in a project."""
    sources = (paths.FIRMWARE / "modules" / path for path in _DRIVER_HEADERS)
    return {f"runtime/{source.name}": source.read_text(encoding="utf-8") for source in sources}


def _files(name: str, language: str, template: str) -> dict[str, str]:
    """The content of each file, by its path in the project."""
    kind = LANGUAGES[language]
    helpers = f"runtime/{C_HELPERS}" if language == "c" else kind.abi
    framework = _driver_framework() if (language, template) == ("c", "driver") else {}
    # Packages leave out hidden files, so the templates' names have no leading dot.
    sources = {path: f"{language}/{path.lstrip('.')}" for path in (kind.main, *kind.others)}
    sources |= {path: path for path in (MANIFEST, "test.yaml", "README.md")}
    if template != "http":
        sources |= {path: f"{template}/{Path(path).name}" for path in (kind.main, MANIFEST, "test.yaml")}
    if template in ("sensor", "driver"):
        sources["thermometer.yaml"] = "thermometer.yaml"
    facts = {
        "name": name,
        "language": kind.title,
        "main": kind.main,
        "helpers": helpers,
        "template": template,
        "has_framework": bool(framework),
        "description": TEMPLATES[template],
    }
    return {
        **{path: project_file(f"{source}.j2", **facts) for path, source in sources.items()},
        **{path: bindings(Path(path).name) for path in (kind.abi, helpers)},
        **framework,
        **editors.files(has_python=False),
        ".gitignore": f"{kind.ignored}\n{_SECRETS}",
    }
