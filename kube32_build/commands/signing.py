"""The subcommands keygen and sign, and the option --signing-key."""

from pathlib import Path

import click

from kube32.console.errors import UserError
from kube32.formats import firmware_image
from kube32_build.image import firmware_signature, signing
from kube32_build.image.signing import SigningKey

_PATH = click.Path(path_type=Path)


def _load(context: click.Context, parameter: click.Parameter, path: Path | None) -> SigningKey | None:
    if path is None or context.resilient_parsing:
        return None
    return signing.load_key(path)


option = click.option(
    "--signing-key",
    type=_PATH,
    metavar="FILE",
    envvar=signing.VARIABLE,
    show_envvar=True,
    callback=_load,
    help="Sign the firmware with this key. The node then accepts only OTA updates signed with it.",
)


@click.command()
@click.argument("file", type=_PATH, metavar="FILE")
def keygen(file: Path) -> None:
    """Create an RSA-3072 key for signing firmware.

    Only you can read FILE, and an existing file is never replaced.
    """
    signing.create_key(file)
    print(
        f"Created {file}. Back it up: without it, boards with signed firmware can be updated only over USB."
    )


@click.command()
@click.argument("image", type=_PATH, metavar="IMAGE")
@click.option("-o", "--output", type=_PATH, metavar="FILE", help="Output file (default: replace IMAGE).")
@option
def sign(image: Path, output: Path | None, signing_key: SigningKey | None) -> None:
    """Sign a k32node program or a kube32.bin.

    The image must have been built for signed updates.
    The signature replaces that of any other key.
    """
    if signing_key is None:
        raise UserError("no signing key: give --signing-key FILE; kube32-build keygen creates one")
    output = output or image
    firmware_image.read(image)
    signing.sign_file(image, output, signing_key)
    print(f"{output}: signed with key {firmware_signature.key_digest(output.read_bytes())}")


COMMANDS = (keygen, sign)
