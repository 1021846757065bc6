"""The files that releases/ lacks so far. A test that needs one builds that release, and writes the file to build/.

`python -m tests.e2e.durability.pending` adds all of them to releases/. Commit them, and then delete this file and its
uses in stored.py and test_released_nodes.py.
"""

import shutil
from functools import partial

from kube32_build.steps import alone

from kube32.contract import paths
from tests.e2e.durability import record, record_projects
from tests.e2e.durability.stored import RELEASES
from tests.e2e.durability.test_released_nodes import VERSIONS
from tests.e2e.support.projects import House, switch
from tests.support.releases import python_runtime, release


def heating(cluster, old):
    house = House(cluster)
    record_projects.start(cluster, old)
    join = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
    cluster.start("old", *join, "--hardware", "devkit", program=old.k32node, keeps=True)
    rules = "numbers: {setpoint: {max: 30, initial: 21}}\nrules: [{while: setpoint > 25, then: heater on}]"
    devices = {"heater": switch(4), "meter": {"driver": "pulse-meter", "pins": {"pin": 7}}}
    cluster.run(str(old.cli), "deploy", house.write("heating", devices, rules), "--node", "old")
    house.act("setpoint", action="set", value=28)
    house.act("meter", action="reset", total=777)
    house.turns("old", 4, True)


SCENARIOS = {
    "cd77f52a-files": record_projects.files,
    "cd77f52a-page": record_projects.page,
    "bf2ab460-python": record_projects.python,
    "a4a57663-python": partial(record_projects.python, projects=[("heating", record_projects.HEATING)]),
    "cc1eeec1-heating": heating,
}


def create(name):
    commit, _, what = name.partition("-")
    file = paths.build_dir() / "releases" / (f"{name}.json.xz" if what == "requests" else f"{name}.tar.xz")
    with alone(file.with_name(f"{name}-lock")):
        if file.exists():
            return file
        if what == "requests":
            record.record_exchanges(file, release(commit))
        elif what == "heating":
            record.record_clusters(file, heating, release(commit), None, ["simulator"])
        else:
            record.record_clusters(file, SCENARIOS[name], release(commit), python_runtime(commit))
    return file


def main():
    for name in [*SCENARIOS, *(f"{commit}-requests" for commit in VERSIONS)]:
        if not any(RELEASES.glob(f"{name}.*z")):
            print(shutil.copy(create(name), RELEASES), flush=True)


if __name__ == "__main__":
    main()
