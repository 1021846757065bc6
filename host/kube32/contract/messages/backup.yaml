# Backups, and what a cluster reports after its control plane was replaced.
admin_only:     "only an administrator may read a backup, which contains the CA key"
incomplete:     "a restore into {folder} was interrupted: run it again"
module_missing: "its data is missing from the control plane's storage: push the module again"
no_data:        "<no data>"
lease_failed:   "node {node} cannot renew its Lease at the control plane: {cause}"
lease_renewed:  "node {node} has reached the control plane again"
other_ca:       "the server's CA does not match this node's cluster CA. If the control plane was replaced, restore its backup, or join the node again"
revoked:        "the control plane does not accept this node's credentials. If the node was removed, or joined after the backup that was restored, join it again"
