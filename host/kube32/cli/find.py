"""The command `kube32-cli find`."""

import click


@click.command()
@click.argument("name", default="", metavar="[NODE|ADDRESS]")
@click.pass_context
def find(context: click.Context, name: str) -> None:
    """Update the kubeconfig after a board's address changed.

    Looks up NODE.local by mDNS; the default NODE is the context's name without "kube32-". An address is
    accepted only if its certificate was issued by the cluster's CA.
    """
    from kube32.operations.nodes.address import follow

    print(follow(context.obj, name))
