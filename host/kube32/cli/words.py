"""Accepts command lines as users of kubectl write them, such as -n after the subcommand."""

from kube32.operations.names import names_of
from kube32.system import shell

_OF_KUBECTL = (
    "get",
    "describe",
    "apply",
    "create",
    "delete",
    "run",
    "exec",
    "port-forward",
    "scale",
    "top",
    "expose",
)
# "logs" is one too, but whoever types it here wants those of a project.
_OF_SIM = ("up", "invite", "join", "ls", "stop", "start", "rm")
# Words that users try in order to see what there is.
_LISTED_BY = {
    "list": "kube32-cli projects, kube32-cli devices or kube32-cli node list",
    "status": "kube32-cli projects, kube32-cli devices or kube32-cli node list",
    "nodes": "kube32-cli node list",
    "checkpoints": "kubectl get checkpoints",
}
_OF_ALL_VERBS = ("-n", "--namespace", "--context", "--kubeconfig")
# Its --namespace is that of a role.
_OWN_NAMESPACE = ["user", "add"]


def in_front(words: list[str]) -> list[str]:
    """The words of a command line with the options of all verbs in front of the verb, wherever they were written."""
    front: list[str] = []
    rest: list[str] = []
    at = 0
    while at < len(words) and words[at] != "--":
        flag, equals, _ = words[at].partition("=")
        glued = flag.startswith("-n") and len(flag) > 2
        if (flag in _OF_ALL_VERBS or glued) and rest[:2] != _OWN_NAMESPACE:
            end = at + (1 if equals or glued else 2)
            front += words[at:end]
            at = end
        else:
            rest.append(words[at])
            at += 1
    return [*front, *rest, *words[at:]]


def of_another(words: list[str]) -> str:
    """What to type instead if the verb belongs elsewhere, else "". `words`: as `in_front` gives them."""
    at = 0
    while at < len(words) and words[at].startswith("-"):
        at += 2 if words[at] in _OF_ALL_VERBS else 1
    if at >= len(words) or words[at] not in (*_OF_KUBECTL, *_OF_SIM, *_LISTED_BY):
        return ""
    if words[at] in _LISTED_BY:
        return f'unknown command "{words[at]}"; run {_LISTED_BY[words[at]]}'
    if words[at] in _OF_SIM:
        return f"{words[at]} is a command of kube32-sim; run: kube32-sim {shell.join(words[at:])}"
    instead = f"{words[at]} is a command of kubectl; run: kubectl {shell.join(words)}"
    verb, *arguments = words[at:]
    names = [word for word in arguments if not word.startswith("-")]
    if verb != "delete" or len(names) != 1 or "/" in names[0] or _is_kind(names[0]):
        return instead
    if {"-f", "--filename", "-l", "--all"} & set(arguments):
        return instead
    project = shell.join(["kube32-cli", *words[:at], "remove", *names])
    pod = shell.join(["kubectl", *words[:at], verb, *(f"pod/{w}" if w in names else w for w in arguments)])
    return f"{verb} is a command of kubectl; for a project, run: {project}; for a single pod: {pod}"


def _is_kind(word: str) -> bool:
    return any(word.lower() in names_of(kind) for kind in ("Pod", "Deployment", "Service", "Device", "Node"))
