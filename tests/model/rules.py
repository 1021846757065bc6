"""The rules of the hand-over, each of which can be left out to see what it is there for."""

RULES = {
    "store": "the control plane has the snapshot before the pod is replaced",
    "keep": "the source keeps its frozen copy until the move is over",
    "ask-source": "what the control plane has lost it asks of the source again",
    "start-first": "a restored pod serves only after its start was written and answered",
    "durable-start": "that write is durable before it is answered",
    "same-run": "a pod is replaced only in the run that the snapshot was taken of",
    "open-only": "a pod is replaced only while its Checkpoint is open, however late the request comes",
    "open-until-run": "a move that is undone stays open until the pod has started",
    "lasts": "copies go before the pod has started only if the control plane has the state for good",
    "uid": "a copy is held for the uid of a Checkpoint, not for its name",
    "one-at-a-time": "a look and a freeze of one pod exclude each other",
    "look": "a kubelet looks by itself whether what it holds is still to be held",
    "order": "a look reads the Checkpoint first and the Pod second",
    "anew": "a look that a pause of its node has interrupted begins anew",
    "gc-waits": "a pod on its way does not go with the Node that it is bound to",
    "fence": "a node that cannot renew its Lease stops its pods before it counts as lost",
    "resume-unheld": "without its control plane a node resumes no pod that is held for a move",
    "resume-started": "without its control plane a node resumes no pod whose start was not confirmed",
    "resume-unguarded": "without its control plane a node resumes no pod that has periodic checkpoints",
}
