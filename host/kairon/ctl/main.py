"""The command kaironctl, also `kubectl kairon`: a client of the API server like any other."""

from collections.abc import Sequence
from pathlib import Path

import click
from click.core import ParameterSource

from kairon.ctl import fencing, helm, machines, migrations, operations, relay, sandboxes, snapshots
from kairon.ctl import install as installing
from kairon.ctl.cluster import Target, run
from kairon.ctl.global_options import Subcommand

_PATH = click.Path(path_type=Path)
_wait = click.option(
    "--wait", default=120.0, metavar="SECONDS", help="Time to wait for completion; 0 returns immediately."
)


class _InOrder(click.Group):
    """Help lists the verbs in the order of their use."""

    command_class = Subcommand

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(self.commands)


@click.group(cls=_InOrder, context_settings={"show_default": True})
@click.option("--kubeconfig", type=_PATH, help="Path to the kubeconfig.  [default: as for kubectl]")
@click.option(
    "--context",
    "context_name",
    default="",
    show_default=False,
    help="Kubeconfig context to use.  [default: the current context]",
)
@click.option(
    "-n", "--namespace", default="", show_default=False, help="Namespace.  [default: from the context]"
)
@click.pass_context
def main(context: click.Context, kubeconfig: Path | None, context_name: str, namespace: str) -> None:
    """Create, control and migrate virtual machines on Kubernetes."""
    context.obj = Target(kubeconfig, context_name, namespace)


@main.command()
@click.option(
    "--storage",
    is_flag=True,
    help="Also install the VolumeSnapshot CRD and the RBAC role for kairon-storage.",
)
@click.option(
    "--cilium", is_flag=True, help="Also install the RBAC role for kairon-controller --cilium-policy-sync."
)
@click.pass_obj
def install(target: Target, storage: bool, cilium: bool = False) -> None:
    """Install or update Kairon's CRDs and RBAC objects."""
    run(target, lambda cluster: installing.install(cluster, storage, cilium))


@main.command()
@click.argument("directory", type=_PATH)
def chart(directory: Path) -> None:
    """Write the Helm chart into a new directory."""
    try:
        helm.write_chart(directory)
    except OSError as error:
        raise click.ClickException(f"{directory}: {error.strerror}") from None
    print(
        "To install the chart, run this with your Kairon container image as IMAGE:\n"
        f"helm install kairon {directory.absolute()} -n kairon-system --create-namespace --set image=IMAGE"
    )


@main.command()
@click.pass_obj
def doctor(target: Target) -> None:
    """Check the controller and node agents, and print how to fix each problem."""
    run(target, installing.doctor)


@main.command()
@click.argument("name")
@click.option(
    "--image",
    default="",
    show_default=False,
    help="Disk image: a file in the node's image directory, or URL#sha256:DIGEST.",
)
@click.option("--disk-size", help="Size of the local disk, such as 20Gi.  [default: that of the image]")
@click.option(
    "--firmware",
    type=click.Choice(["bios", "uefi"]),
    help="Guest firmware.  [default: uefi for an image that needs it, otherwise bios]",
)
@click.option(
    "--claim",
    multiple=True,
    help="PersistentVolumeClaim to attach; repeatable. The first is the boot disk if there is no image.",
)
@click.option(
    "--kernel", default="", show_default=False, help="Kernel in the node's image directory, for direct boot."
)
@click.option("--cpu", default="1", help="Number of vCPUs.")
@click.option(
    "--cpu-model",
    default="",
    show_default=False,
    help="Guest CPU model: x86-64-v2, x86-64-v3, x86-64-v4 or a named QEMU model.  "
    "[default: an x86-64-v2 model]",
)
@click.option("--memory", default="512Mi", help="Amount of guest memory, such as 2Gi.")
@click.option(
    "--instance-type",
    default="",
    show_default=False,
    help="MachineInstanceType that supplies the resources; --cpu, --memory and --pin override it.",
)
@click.option(
    "--backend",
    default="",
    show_default=False,
    help="Hypervisor; only auto and qemu are supported.  [default: chosen by the node]",
)
@click.option(
    "--node", default="", show_default=False, help="Node to run on.  [default: chosen by the controller]"
)
@click.option(
    "--pin",
    is_flag=True,
    help="Pin the machine to dedicated cores, one per vCPU, from those in the node label "
    "kairon.zyvor.dev/pinnable-cpus.",
)
@click.option(
    "--network",
    type=click.Choice(["user", "tap"]),
    default="user",
    help="Network mode: user provides NAT, and tap gives the guest its own address on the nodes' network.",
)
@click.option(
    "--forward",
    multiple=True,
    metavar="HOST:GUEST[/udp]",
    help="Forward a port on the node's address to a guest port; repeatable. Requires --network user.",
)
@click.option("--hostname", default="", show_default=False, help="Guest hostname, set by cloud-init.")
@click.option(
    "--user", default="", show_default=False, help="Guest user with passwordless sudo, created by cloud-init."
)
@click.option("--ssh-key", multiple=True, help="SSH public key for cloud-init, not a path; repeatable.")
@click.option("--package", multiple=True, help="Package for cloud-init to install on first boot; repeatable.")
@click.option("--runcmd", multiple=True, help="Command for cloud-init to run on first boot; repeatable.")
@click.option("--label", multiple=True, metavar="KEY=VALUE", help="Label for the Machine; repeatable.")
@click.option(
    "--guest-agent",
    is_flag=True,
    help="Enable the channel to qemu-guest-agent in the guest. exec and quiesced snapshots require it.",
)
@click.option(
    "--sandbox",
    is_flag=True,
    help="Boot --kernel as a microVM. Implied by --template, --http-port and --egress.",
)
@click.option(
    "--template",
    default="",
    show_default=False,
    help="Sandbox template. It supplies the kernel, image, CPUs and memory.",
)
@click.option(
    "--http-port",
    type=click.IntRange(1, 65535),
    multiple=True,
    help="Guest port of the sandbox that the HTTP proxy may reach; repeatable.",
)
@click.option("--egress", is_flag=True, help="Allow the sandbox to open outbound connections.")
@_wait
@click.pass_obj
def create(
    target: Target,
    name: str,
    image: str,
    claim: Sequence[str],
    kernel: str,
    cpu: str,
    memory: str,
    instance_type: str,
    backend: str,
    node: str,
    pin: bool,
    forward: Sequence[str],
    hostname: str,
    user: str,
    ssh_key: Sequence[str],
    package: Sequence[str],
    runcmd: Sequence[str],
    label: Sequence[str],
    guest_agent: bool,
    wait: float,
    network: str = "user",
    sandbox: bool = False,
    template: str = "",
    http_port: Sequence[int] = (),
    egress: bool = False,
    cpu_model: str = "",
    disk_size: str | None = None,
    firmware: str | None = None,
) -> None:
    """Create a machine and wait until it is running."""
    source = click.get_current_context().get_parameter_source
    given = [option for option in ("cpu", "memory") if source(option) is not ParameterSource.DEFAULT]
    if template:
        cpu = cpu if "cpu" in given else ""
        memory = memory if "memory" in given else ""
    new = machines.NewMachine(
        image=image,
        cpu=cpu,
        memory=memory,
        claims=[one for one in claim if one],
        cpu_model=cpu_model,
        disk_size=disk_size or "",
        firmware=firmware or "",
        kernel=kernel,
        backend=backend,
        node=node,
        instance_type=instance_type,
        overrides=given,
        forwards=forward,
        hostname=hostname,
        user=user,
        keys=ssh_key,
        packages=package,
        commands=runcmd,
        labels=label,
        guest_agent=guest_agent,
        pinned=pin,
        tap=network == "tap",
        sandbox=sandbox,
        template=template,
        http_ports=http_port,
        egress=egress,
    )
    run(target, lambda cluster: machines.create(cluster, name, new, wait))


@main.command()
@click.argument("what", default="", metavar="[KIND|MACHINE]")
@click.argument("name", default="", metavar="[NAME]")
@click.option("-A", "--all-namespaces", "everywhere", is_flag=True, help="List resources in all namespaces.")
@click.option("-o", "--output", type=click.Choice(["json"]), help="Output format.  [default: a table]")
@click.pass_obj
def get(target: Target, what: str, name: str, everywhere: bool, output: str | None) -> None:
    """List Kairon resources.

    KIND is machines, migrations, snapshots, restores, quotas, budgets, migrationpolicies, networkpolicies or
    instancetypes; the default is machines. With NAME or MACHINE, show only that object.
    """
    run(target, lambda cluster: machines.get(cluster, what, name, everywhere, output == "json"))


def _power(verb: str, power: str, text: str) -> None:
    @main.command(verb, help=text)
    @click.argument("name")
    @_wait
    @click.pass_obj
    def command(target: Target, name: str, wait: float) -> None:
        run(target, lambda cluster: machines.set_power(cluster, name, power, wait))


_power("start", "Running", "Start a machine, or resume a paused one.")
_power("pause", "Paused", "Pause a machine, keeping its memory.")
_power("halt", "Halted", "Shut down a machine, keeping its local disk.")


@main.command()
@click.argument("name")
@click.option("--discard-disk", is_flag=True, help="Accept the loss of the machine's local disk.")
@_wait
@click.pass_obj
def stop(target: Target, name: str, discard_disk: bool, wait: float) -> None:
    """Power off a machine, so that its next start creates a new VM.

    PVCs are kept. A machine with a local disk needs --discard-disk; halt keeps that disk.
    """
    run(target, lambda cluster: machines.set_power(cluster, name, "Stopped", wait, discard_disk))


@main.command()
@click.argument("names", nargs=-1, required=True, metavar="NAME...")
@click.pass_obj
def delete(target: Target, names: Sequence[str]) -> None:
    """Delete machines and their local disks. PVCs are kept."""
    run(target, lambda cluster: machines.delete(cluster, names))


@main.command()
@click.argument("name")
@click.pass_obj
def console(target: Target, name: str) -> None:
    """Attach to a machine's serial console. Ctrl-] detaches."""
    run(target, lambda cluster: relay.console(cluster, name))


@main.command("exec", context_settings={"ignore_unknown_options": True})
@click.argument("name")
@click.argument("command", nargs=-1, required=True, type=click.UNPROCESSED)
@click.option(
    "--timeout",
    type=click.IntRange(1, 3600),
    default=120,
    metavar="SECONDS",
    help="Time to wait for the guest agent to start, and then again for the command to finish.",
)
@click.option(
    "--channel",
    type=click.Choice(["qga", "agent"]),
    default="qga",
    help="Guest agent that runs the command: qga is the standard qemu-guest-agent, and agent is a "
    "second qemu-guest-agent on its own virtio-serial port, which requires spec.guestAgent.console.",
)
@click.pass_obj
def execute(target: Target, name: str, command: Sequence[str], timeout: int, channel: str = "qga") -> None:
    """Run a command through the guest agent.

    Example: kaironctl exec NAME -- /bin/uname -a
    """
    run(target, lambda cluster: relay.execute(cluster, name, command, timeout, channel))


main.commands.update(operations.commands.commands)
main.commands.update(sandboxes.commands.commands)


@main.command()
@click.argument("machine")
@click.option(
    "--strategy",
    type=click.Choice(["auto", "live", "cold"]),
    default="auto",
    help="Migration strategy: live keeps the machine running, cold restarts it on the target, and auto "
    "is live, or cold for a machine that is off and loses nothing.",
)
@click.option(
    "--target-node",
    "--to",
    default="",
    show_default=False,
    help="Target node.  [default: chosen by the controller]",
)
@click.option(
    "--bandwidth",
    type=click.IntRange(min=0),
    default=0,
    metavar="MBPS",
    help="Bandwidth limit for copying the local disk and memory, in Mbit/s; 0 defers to any MigrationPolicy.",
)
@click.option(
    "--max-downtime",
    type=click.IntRange(min=0),
    default=0,
    metavar="MS",
    help="Maximum downtime at switchover, in milliseconds; 0 means 300 ms. QEMU applies it to an estimate, "
    "so the actual downtime can be longer.",
)
@click.option(
    "--channels",
    type=click.IntRange(0, 255),
    default=0,
    help="Number of parallel connections for the memory transfer (multifd); 0 disables multifd.",
)
@click.option(
    "--discard-disk", is_flag=True, help="With --strategy cold: accept the loss of the machine's local disk."
)
@click.option(
    "--discard-saved-states",
    is_flag=True,
    help="Accept the loss of VM states saved in the local disk by kaironctl state save.",
)
@_wait
@click.pass_obj
def migrate(
    target: Target,
    machine: str,
    strategy: str,
    target_node: str,
    bandwidth: int,
    max_downtime: int,
    channels: int,
    discard_disk: bool,
    wait: float,
    discard_saved_states: bool = False,
) -> None:
    """Live-migrate a machine with its memory and local disk.

    If the machine or the nodes do not support live migration, the migration is blocked. Only --strategy cold
    reboots a machine.
    """
    spec = {
        "strategy": strategy,
        "targetNode": target_node,
        "bandwidthMbps": bandwidth,
        "maxDowntimeMs": max_downtime,
        "multifdChannels": channels,
        "discardSavedStates": discard_saved_states,
    }
    run(target, lambda cluster: migrations.migrate(cluster, machine, spec, wait, discard_disk))


@main.command("cancel-migration")
@click.argument("migration")
@click.pass_obj
def cancel_migration(target: Target, migration: str) -> None:
    """Cancel a pending or live migration.

    The machine remains on its source node. A live migration can be cancelled only before switchover, and a
    cold migration only before it starts.
    """
    run(target, lambda cluster: migrations.cancel(cluster, migration))


_ACTIONS = ("ConfirmDestinationCommitted", "ConfirmDestinationNotCommitted", "ForceAbort")
_DIAGNOSES = ("DestinationCommitted", "DestinationNotCommitted", "Unknown")


@main.command()
@click.argument("migration")
@click.option(
    "--action",
    type=click.Choice(_ACTIONS),
    default=None,
    help="Recovery action. ConfirmDestinationCommitted keeps the machine on the target and deletes the "
    "source's copy. ConfirmDestinationNotCommitted returns it to the source, unless the target can still "
    "commit the migration. ForceAbort returns it to the source and destroys the target's copy, even if "
    "that copy is running.",
)
@click.option(
    "--diagnosis",
    type=click.Choice(_DIAGNOSES),
    default=None,
    help="Current diagnosis, as this command prints it without --action; required with --action.",
)
@click.option(
    "--reason",
    default="",
    show_default=False,
    help="Reason for the action, recorded in the migration; required with --action.",
)
@click.pass_obj
def recover(target: Target, migration: str, action: str | None, diagnosis: str | None, reason: str) -> None:
    """Resolve a migration in the NeedsRecovery phase.

    Without --action, print the diagnosis.
    """
    run(target, lambda cluster: migrations.recover(cluster, migration, action or "", diagnosis or "", reason))


@main.command()
@click.argument("node")
@_wait
@click.pass_obj
def evacuate(target: Target, node: str, wait: float) -> None:
    """Cordon a node and live-migrate its machines, honoring disruption budgets.

    A machine that cannot be live-migrated stays, and is named. The node stays cordoned until you run
    kubectl uncordon NODE.
    """
    run(target, lambda cluster: migrations.evacuate(cluster, node, wait))


@main.command()
@click.argument("machine")
@click.option(
    "--name", default="", show_default=False, help="Snapshot name.  [default: machine name and time]"
)
@click.option(
    "--class",
    "class_name",
    default="",
    show_default=False,
    help="VolumeSnapshotClass to use for the machine's PVCs.  [default: the cluster's default class]",
)
@click.option(
    "--without-local-disk",
    is_flag=True,
    help="Accept that the snapshot lacks the machine's local disk; required if it has one.",
)
@_wait
@click.pass_obj
def snapshot(
    target: Target, machine: str, name: str, class_name: str, wait: float, without_local_disk: bool
) -> None:
    """Snapshot a machine's PVCs.

    The snapshot does not include the local disk or memory. Pause or halt a machine that has no guest agent.
    """
    run(
        target,
        lambda cluster: snapshots.snapshot(
            cluster, machine, name, class_name, wait, without_local_disk=without_local_disk
        ),
    )


@main.command()
@click.argument("snapshot")
@click.option("--target-claim", required=True, help="Name of the PersistentVolumeClaim to create.")
@click.option(
    "--volume",
    default="",
    show_default=False,
    help="Volume to restore, by its name in the machine's spec.volumes; required if there are several.",
)
@_wait
@click.pass_obj
def restore(target: Target, snapshot: str, target_claim: str, volume: str, wait: float) -> None:
    """Create a PVC from a snapshot.

    Boot a machine from it with create --claim.
    """
    run(target, lambda cluster: snapshots.restore(cluster, snapshot, target_claim, volume, wait))


@main.command()
@click.argument("node")
@click.option(
    "--address",
    multiple=True,
    help="IP address to include in the certificate; repeatable.  [default: the Node's InternalIP addresses]",
)
@click.option("-o", "--output", type=_PATH, required=True, metavar="DIR", help="Output directory.")
@click.option(
    "--server",
    default="",
    show_default=False,
    metavar="URL",
    help="API server URL as seen from the node.  [default: from the kubeconfig]",
)
@click.option(
    "--no-kubeconfig",
    is_flag=True,
    help="Do not write a kubeconfig; an agent deployed by the Helm chart does not need one.",
)
@click.pass_obj
def certificate(
    target: Target, node: str, address: Sequence[str], output: Path, server: str, no_kubeconfig: bool = False
) -> None:
    """Issue a node's credentials.

    Writes a kubeconfig for its agent and a TLS certificate for live migration.
    """
    run(
        target,
        lambda cluster: installing.certificate(cluster, node, address, output, server, not no_kubeconfig),
    )


@main.command()
@click.argument("machine")
@click.option(
    "--reason",
    required=True,
    help="How you confirmed that the node is powered off; recorded in the Machine, or in the migration if "
    "its target is fenced.",
)
@click.option("--discard-disk", is_flag=True, help="Accept the loss of the machine's local disk.")
@_wait
@click.pass_obj
def fence(target: Target, machine: str, reason: str, discard_disk: bool, wait: float) -> None:
    """Declare a machine's unreachable node powered off.

    The machine can then start on another node. Check first: if the node is still running, two copies of the
    machine run until it reconnects. For a migration in NeedsRecovery with an unreachable target, this fences
    the target.
    """
    run(target, lambda cluster: fencing.fence(cluster, machine, reason, wait, discard_disk))
