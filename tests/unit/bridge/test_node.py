"""What the site's Node tells Kubernetes."""

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.console.errors import UserError
from kube32.model.objects import labels_of

pytestmark = pytest.mark.tier("medium")


async def test_a_new_node_gets_its_labels_and_provider_id(pair):
    await pair.start(node_labels=(("zone", "barn"),), provider_id="kube32://shed")
    node = await pair.node()
    assert labels_of(node).items() >= {("zone", "barn"), ("kubernetes.azure.com/managed", "false")}
    assert node["spec"]["providerID"] == "kube32://shed"
    await pair.stop()
    with pytest.raises(UserError, match="has the provider ID kube32://shed, which cannot change"):
        await pair.start(provider_id="kube32://other")


async def test_an_existing_node_needs_an_administrator_for_its_provider_id(pair):
    await pair.start()
    await pair.stop()
    with pytest.raises(UserError, match="run kubectl patch node shed"):
        await pair.start(provider_id="kube32://shed")


@pytest.mark.parametrize(
    ("label", "cause"),
    [("zone", "not one KEY=VALUE"), ("a=b,c=d", "not one"), ("kube32.io/site=x", "itself")],
)
def test_a_wrong_label_is_refused(label, cause):
    assert cause in CliRunner().invoke(app, ["bridge", "--name", "shed", "--node-label", label]).output
