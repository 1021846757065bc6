# Why a node cannot restore a pod (controllers/fit.py).
limit:             "the pod has {found} {what}, the node allows {limit}"
default_memory:    "the pod has {found} bytes of memory, the node allows {limit} without limits.memory"
free_memory:       "the pod needs {needed} bytes of memory, the node has {free} free"
fragmented:        "the pod needs {needed} contiguous bytes of memory, the node's largest free block has {free}"
assets:            "the node lacks the assets of image {name}"
