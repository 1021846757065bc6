"""Output escaping for Kairon's commands, which import only this package."""

from kube32.console.terminal import ProgramOutput, escape_output

__all__ = ["ProgramOutput", "escape_output"]
