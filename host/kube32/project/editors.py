"""The files that give an editor completion and checks: stubs, schemas, and the settings that point to them."""

import json
from pathlib import Path

from kube32.console.errors import UserError
from kube32.formats.user_files import file_at
from kube32.project import schemas
from kube32.python.stubs import generating
from kube32.system import disk

_SETTINGS, _PYRIGHT = ".vscode/settings.json", "pyrightconfig.json"
_PYRIGHT_OPTIONS = {
    "typeCheckingMode": "standard",
    "disableBytesTypePromotions": False,
    "extraPaths": ["lib"],
    "ignore": ["lib", "typings"],
    "reportMissingModuleSource": "none",
}


def files(*, has_python: bool) -> dict[str, str]:
    """Their content by their paths in a project."""
    found, associations = {}, {}
    for name, schema in schemas.schemas().items():
        path = f"typings/schemas/{name}.json"
        found[path] = json.dumps({"$comment": generating.MARK} | schema) + "\n"
        associations[f"./{path}"] = f"/{name}.yaml"
    found[_SETTINGS] = json.dumps({"yaml.schemas": associations}, indent=2) + "\n"
    if has_python:
        found |= generating.stubs()
        found[_PYRIGHT] = json.dumps(_PYRIGHT_OPTIONS, indent=2) + "\n"
    return found


def update(folder: Path, *, has_python: bool, force: bool) -> list[str]:
    """Writes the files, and returns a warning for those that it keeps. Raises UserError.

    The user's settings are never replaced, and stubs from elsewhere only with `force`.
    """
    wanted, warnings, foreign = files(has_python=has_python), [], []
    if "pyright]" in file_at(folder / "pyproject.toml").text:  # the other file would hide these options
        wanted.pop(_PYRIGHT, None)
    try:
        for path, text in wanted.items():
            file = folder / path
            is_setting, present = path in (_SETTINGS, _PYRIGHT), file_at(file).text
            is_replaceable = not is_setting and (force or generating.MARK in present)
            if is_replaceable or not file.exists():
                file.parent.mkdir(parents=True, exist_ok=True)
                disk.write_atomic(file, text.encode(), mode=0o644, durable=False)
            elif not is_setting:
                foreign.append(file)
            elif path == _SETTINGS and "typings/schemas" not in present:
                warnings.append(
                    f"{file} is kept; add this setting to it: {json.dumps(json.loads(text))[1:-1]}"
                )
    except OSError as error:
        raise UserError(f"{error.filename or folder}: {error.strerror}") from None
    if foreign:
        more = f" and {len(foreign) - 1} more" if foreign[1:] else ""
        warnings.append(
            f"stubs that differ from Kube32's are kept ({foreign[0]}{more}); to replace them, add --force"
        )
    return warnings
