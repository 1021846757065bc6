"""A deployment whose rules name an output that its Python driver lacks."""

from contextlib import closing
from pathlib import Path

from tests.conftest import SimCluster
from tests.e2e.support.projects import House


def test_it_changes_nothing_or_names_the_blocks_that_are_lost(tmp_path):
    def project(outputs):
        devices = {"relays": {"driver": "relays.py", "config": {"lwan.restore": True}}}
        rules = "flags: [leak]\nrules: [{while: leak, then: [block relays.pump, block relays.lawn]}]"
        folder = house.write("yard", devices, rules)
        Path(folder, "relays.py").write_text(f"from kube32 import driver\ndriver.outputs({outputs})(max)")
        return folder

    literal, computed = "'well', 'lawn'", "*'well lawn'.split()"
    with closing(SimCluster(tmp_path)) as cluster:
        cluster.control_plane("shed", "--hardware", "devkit")
        house = House(cluster)
        assert "relays has no output 'pump'" in house.refusal("deploy", project(literal))
        said = cluster.cli("deploy", project(computed), code=2)
        assert "are new, but rules/rules is not running" in said
        assert "not in effect: relays.pump\n" in said
        assert "relays.all cannot be turned on until the new rules run" in said
        assert "the deployment is unfinished" in cluster.cli("projects")

        said = cluster.cli("deploy", project("'pump', 'lawn'"), code=None)
        assert "rules/rules created" in said and said.count("lwan.restore has no effect") == 1
        assert "unfinished" not in cluster.cli("projects")
        for options in (["--plan"], []):
            assert "relays has no output 'pump'" in house.refusal("deploy", project(literal), *options)
        said = cluster.cli("deploy", project(computed), code=2)
        assert "the drivers of relays are new, but rules/rules still runs its previous version" in said
        assert "not in effect: relays.pump\n" in said
        assert "the deployment is unfinished" in cluster.cli("projects")
