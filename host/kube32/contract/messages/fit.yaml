# Why a node cannot restore a pod (controllers/fit.py).
limit:             "the pod has {found} {what}, but the node allows {limit}"
default_memory:    "the pod has {found} bytes of memory, but the node allows {limit} without limits.memory"
free_memory:       "the pod needs {needed} bytes of memory, but the node has {free} free"
fragmented:        "the pod needs {needed} contiguous bytes of memory, but the node's largest free block has {free}"
assets:            "the node lacks the assets of image {name} (upload them with kube32-cli push --node)"
# What `limit` counts.
module_bytes:      "bytes of module code"
files_bytes:       "bytes of emptyDir files and paths"
volume_bytes:      "bytes in one emptyDir"
volume_files:      "files in one emptyDir"
config_bytes:      "bytes of ConfigMap and Secret data"
channels:          "open channels"
table_elements:    "entries in one table"
event_bytes:       "bytes in a pending event"
# Why a board refuses an OTA update.
flash:             "saving the pods needs {needed} bytes, but node {node} has {free} bytes of flash free; drain it first"
update_memory:     "node {node} has too little free memory for an update; delete a pod or drain the node, then retry"
