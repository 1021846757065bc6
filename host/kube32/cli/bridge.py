"""`kube32-cli bridge`: joins the current cluster to Kubernetes as one virtual node."""

import asyncio
import ipaddress
import logging
import re
import signal
from contextlib import suppress
from pathlib import Path

import click
from click.core import ParameterSource

from kube32.cli.options import PATH
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.client.kubeconfig import load_kubeconfig
from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.model.names import is_dns_label
from kube32.net.hosts import address_toward
from kube32.system.loop import on_signal

_FOR_MANIFESTS = ("name", "to", "print_manifests", "allow_namespace")


def _label(value: str) -> str:
    if not is_dns_label(value):
        raise click.BadParameter(
            f'"{value}": use lower-case letters, digits and "-", at most 63 characters, '
            "starting and ending with a letter or digit"
        )
    return value


def _address(value: str) -> str:
    with suppress(ValueError):
        if not (address := ipaddress.ip_address(value)).is_unspecified:
            return str(address)
    raise click.BadParameter(f'"{value}" is not a specific IP address; give the address of one interface')


def _ports(value: str) -> range:
    found = re.fullmatch(r"([0-9]{1,5})-([0-9]{1,5})", value)
    if found is None or not 0 < int(found[1]) <= int(found[2]) < 65536:
        raise click.BadParameter(f'"{value}" is not a port range such as 28000-28999')
    return range(int(found[1]), int(found[2]) + 1)


def _network(value: str) -> ipaddress.IPv4Network | ipaddress.IPv6Network:
    try:
        return ipaddress.ip_network(value)
    except ValueError:
        raise click.BadParameter(f'"{value}" is not an IP address or a network such as 10.8.0.0/24') from None


def _node_label(value: str) -> tuple[str, str]:
    from kube32.bridge import names

    key, equals, content = value.partition("=")
    if not (key and equals) or "," in content:
        raise click.BadParameter(f'"{value}" is not one KEY=VALUE pair; repeat the option for each label')
    if key in (names.SITE, names.PEER):
        raise click.BadParameter(f"the bridge sets the label {key} itself")
    return key, content


@click.command()
@click.option("--to", type=PATH, metavar="KUBECONFIG", help="Kubeconfig of the Kubernetes cluster.")
@click.option(
    "--name",
    type=_label,
    required=True,
    metavar="SITE",
    help="Name of the Kubernetes Node that represents this Kube32 cluster.",
)
@click.option(
    "--print-manifests", is_flag=True, help="Print the RBAC objects and the RuntimeClass, and exit."
)
@click.option(
    "--allow-namespace",
    type=_label,
    multiple=True,
    metavar="NS",
    help="With --print-manifests: a namespace whose ConfigMaps, Secrets and Services the site may use; "
    "repeatable (default: default).",
)
@click.option(
    "--node-label",
    type=_node_label,
    multiple=True,
    metavar="KEY=VALUE",
    help="Label for the Node; repeatable.",
)
@click.option(
    "--provider-id",
    default="",
    metavar="ID",
    help="spec.providerID of the Node, such as kube32://SITE. It can keep a cloud provider from deleting the Node.",
)
@click.option(
    "--address",
    type=_address,
    metavar="IP",
    help="Local address at which Kubernetes reaches the bridge (default: the source address of its connection).",
)
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=0,
    metavar="PORT",
    help="Port of the log endpoint (default: a free one).",
)
@click.option(
    "--service-address",
    type=_address,
    metavar="IP",
    help="Address to publish in EndpointSlices if the bridge is behind NAT (default: --address).",
)
@click.option(
    "--service-ports",
    type=_ports,
    default="28000-28999",
    show_default=True,
    metavar="FIRST-LAST",
    help="Port range for forwarding Service traffic to the site's pods.",
)
@click.option(
    "--service-client",
    type=_network,
    multiple=True,
    metavar="CIDR",
    help="Address or network, besides Kubernetes' nodes and pod CIDRs, from which its Service traffic arrives, "
    "such as a VPN or NAT gateway; repeatable.",
)
@click.option(
    "--apiserver-name",
    multiple=True,
    default=("kube-apiserver-kubelet-client", "system:apiserver"),
    metavar="CN",
    help="Common name of the API server's client certificate; repeatable (default: those of kubeadm and k3s).",
)
@click.option(
    "--client-ca",
    type=PATH,
    help="PEM file with the CA of the API server's client certificate (default: the cluster's client CA).",
)
@click.option(
    "--tls-cert",
    type=PATH,
    help="PEM file with the log endpoint's certificate and key (default: self-signed).",
)
@click.pass_context
def bridge(
    context: click.Context,
    to: Path | None,
    name: str,
    print_manifests: bool,
    allow_namespace: tuple[str, ...],
    address: str | None,
    port: int,
    service_address: str | None,
    service_ports: range,
    apiserver_name: tuple[str, ...],
    client_ca: Path | None,
    tls_cert: Path | None,
    node_label: tuple[tuple[str, str], ...] = (),
    provider_id: str = "",
    service_client: tuple[ipaddress.IPv4Network | ipaddress.IPv6Network, ...] = (),
) -> None:
    """Join the current cluster to Kubernetes as one virtual node.

    Pods that Kubernetes binds to the Node SITE run in this cluster. They keep running when the bridge stops.
    """
    if context.obj.namespace:
        raise click.UsageError(
            "the bridge serves all namespaces: omit --namespace; --allow-namespace limits its permissions"
        )
    if print_manifests:
        _print_manifests(context, name, allow_namespace or ("default",))
        return
    if allow_namespace:
        raise click.UsageError("--allow-namespace needs --print-manifests")
    if to is None:
        raise click.UsageError("--to KUBECONFIG is required, unless you pass --print-manifests")
    from kube32.bridge.bridge import Options, run
    from kube32.client.api import ApiError
    from kube32.client.connect import connect

    async def verb(site: Cluster) -> int:
        server, (upstream, _) = load_kubeconfig(to).server, connect(to)

        def started(bound: int) -> None:
            print(
                f"site {name} ({site.server}) is a Node of {server}; pod logs are served on {own} port {bound}",
                flush=True,
            )

        try:
            own = address or address_toward(server)
            options = Options(
                name,
                own,
                port,
                service_address or own,
                service_ports,
                apiserver_name,
                tls_cert,
                client_ca,
                LIMITS.module_bytes,
                node_label,
                provider_id,
                service_client,
            )
            work = asyncio.create_task(run(upstream, site.client, options, started))
            on_signal(signal.SIGTERM, work.cancel)
            with suppress(asyncio.CancelledError):
                await work
        except ApiError as error:
            if error.code != 403:
                raise
            hint = (
                "if Kubernetes denied the request, the kubeconfig in --to must use the account "
                f"defined by --print-manifests --name {name}; apply those manifests again after an update"
            )
            raise UserError(f"{error}\n{hint}", 1) from None
        except OSError as error:
            raise UserError(f"cannot bridge {site.server} to {server}: {str(error) or 'timed out'}") from None
        finally:
            await upstream.transport.close()
        return 0

    logging.basicConfig(format="%(asctime)s %(message)s")
    run_in_cluster(context.obj, verb)


def _print_manifests(context: click.Context, name: str, namespaces: tuple[str, ...]) -> None:
    from kube32.bridge.manifests import render

    for option in context.params:
        if (
            option not in _FOR_MANIFESTS
            and context.get_parameter_source(option) == ParameterSource.COMMANDLINE
        ):
            raise click.UsageError(f"--{option.replace('_', '-')} has no effect with --print-manifests")
    print(render(name, namespaces))
