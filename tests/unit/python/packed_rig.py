"""Runs a project's packed program with sockets, and inspects its pod."""

from tests.support.checking import texts
from tests.unit.python.socket_rig import SocketPod

from kube32.project.manifests import pod_of
from kube32.project.python import programs


def start(wanted, **options):
    class Packed(SocketPod):
        def call(self, *arguments):
            self.files["/python/code"] = programs.program_of(wanted.program.main).encode()
            return super().call(*arguments)

    return Packed("", **{"memory": 128 << 10} | options).run(300)


def pod_text(wanted):
    pod = pod_of(wanted.program.main)
    annotations = {key: value for key, value in pod["metadata"]["annotations"].items() if "code" not in key}
    return str([annotations, pod["spec"]])


def notes(wanted):
    return "\n".join(texts(wanted.findings))
