"""kaironctl chart: writes the Helm chart. It shares CRDs, roles, policy and alerts with `kaironctl install`."""

import shutil
import tempfile
from pathlib import Path

import yaml

from kairon.kinds.release import VERSION
from kairon.kinds.tables import NAMES, definitions, read

_SHARED = ("kairon-machines", "kairon-view", NAMES.drain_namespace)


def write_chart(folder: Path) -> None:
    """Creates the chart in a new or empty directory. Raises OSError."""
    about = {"apiVersion": "v2", "name": "kairon", "description": "Virtual machines with live migration"}
    generated = {
        "Chart.yaml": [about | {"version": VERSION, "appVersion": VERSION, "kubeVersion": ">=1.30.0-0"}],
        "crds/kairon.yaml": definitions(),
        "files/alerts.yaml": [read("alerts.yaml")],
        "files/storage.yaml": read("storage.yaml"),
        "templates/agent-policy.yaml": read("agent_policy.yaml"),
        "templates/shared.yaml": [obj for obj in read("install.yaml") if obj["metadata"]["name"] in _SHARED],
    }
    with tempfile.TemporaryDirectory(dir=folder.absolute().parent) as temporary:
        draft = shutil.copytree(Path(__file__).with_name("chart"), Path(temporary) / "chart")
        for name, documents in generated.items():
            (draft / name).parent.mkdir(exist_ok=True)
            (draft / name).write_text(yaml.safe_dump_all(documents, sort_keys=False), encoding="utf-8")
        draft.rename(folder)
