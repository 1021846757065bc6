"""The subcommands of kube32-build: their options and their output."""
