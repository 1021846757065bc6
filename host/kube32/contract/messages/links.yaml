# A board's link to its network, and what it cannot receive over it.
roaming: "switching to a stronger access point"
full_power: "there is no link at the reduced transmit power: saving the pods and restarting with full power"
object_too_large: "the Pod object ({kib} KiB) does not fit in the node's free memory; shorten its annotations or its environment"
heap_restart: "the heap is too fragmented to finish starting: saving the pods and restarting"
heap_too_small: "the heap is still too short after restarting: remove a pod or a Device from this node"
