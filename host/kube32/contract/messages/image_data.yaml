# The data that a chip keeps outside its image: the API's documents and the built-in drivers.
missing: "the board lacks its firmware's data file; install this firmware again with kube32-build update or flash"
not_sent: "its data file was not sent; install it with kube32-build update of its own release"
no_space: "the update needs {bytes} free bytes in the flash of node {node}; delete unused Modules or workloads"
too_long: "the upload is longer than the firmware's data file"
not_copied: "the node could not verify the copy of its firmware's data file, and keeps its current firmware"
