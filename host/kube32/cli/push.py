"""The command `kube32-cli push`."""

from pathlib import Path

import click

from kube32.cli.options import PATH, output_option, wants_json
from kube32.client.cluster import Cluster, run_in_cluster
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.operations.names import plain_name


@click.command()
@click.argument("file", type=PATH, metavar="FILE|DIR")
@click.option(
    "--name", default="", help="Module name (default: the file name). With --node, NAME:TAG is accepted."
)
@click.option(
    "--node",
    default="",
    help="Upload to this node's storage instead of creating a Module.",
)
@click.option(
    "--to",
    metavar="oci://REGISTRY/REPO:TAG",
    help="Publish the module to an OCI registry instead of creating a Module.",
)
@output_option
@click.pass_context
def push(
    context: click.Context, file: Path, name: str, node: str, output: str, to: str | None = None
) -> None:
    """Upload a module, static assets or a blob.

    FILE.wasm becomes a Module, available on all nodes as the image wasm://NAME.

    With --node the upload goes to that node's storage. A module becomes the image wasm://sd/NAME, a directory
    becomes the static assets of the image NAME (k32_resp_asset), and any other file becomes a blob
    (k32_blob_open).
    """
    from kube32.operations import push as operations_push
    from kube32.operations import storage
    from kube32.project import modules

    if to is not None:
        from kube32.operations.registry import publish

        if name or node:
            raise click.UsageError("--to cannot be combined with --name or --node")
        raise SystemExit(publish(file, to, wants_json(output)))

    async def verb(cluster: Cluster) -> int:
        as_json = wants_json(output)
        if node:
            place, count, total = await storage.push(
                cluster, plain_name("Node", node), file, name or storage.name_of(file)
            )
            if as_json:
                print_json({"node": node, "path": place, "files": count, "bytes": total})
            else:
                print(f"{place} pushed to node {node}: {count} file{'s' * (count != 1)}, {total} bytes")
            return 0
        if file.is_dir():
            raise UserError(f"{file} is a directory, so --node NODE is required")
        modules.read_module(file)  # what is no module needs no name
        module = await operations_push.push(
            cluster, file, modules.check_name(plain_name("Module", name) or file.stem)
        )
        if as_json:
            print_json(module)
        else:
            status = module["status"]
            size = f"{status['sizeBytes']} bytes, SHA-256 {status['sha256']}"
            print(f"module/{module['metadata']['name']} pushed: {size}")
        return 0

    run_in_cluster(context.obj, verb)
