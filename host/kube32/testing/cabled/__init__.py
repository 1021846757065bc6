"""`kube32-cli test --port`: runs a project's test on a physical board on a USB cable."""
