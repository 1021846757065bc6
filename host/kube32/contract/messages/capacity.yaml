# Refusals at the limits of a control plane on a board.
exceeded:          "exceeded the control plane's capacity: it holds at most {limit} {what}"
memory:            "the control plane is low on memory; try again in 1 s"
memory_of_pods:    "the control plane is low on memory, because the pods of its own node hold {held} KiB; delete objects, or delete or move a pod (the largest: {pods})"
snapshot_memory:   "the control plane has no memory for a snapshot of {size} bytes, because the pods of its own node hold it; delete or move a pod"
pod_collected:     "the finished pod {pod} was deleted, because the control plane is at its capacity"
