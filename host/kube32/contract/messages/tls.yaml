# Why a node refuses the certificate of a server outside the cluster.
refused:        "the certificate is not trusted: {cause}"
unknown_root:   "no known root has signed it; {remedy}"
skipped_roots:  "{cause}. Some given roots were skipped: a board needs RSA, P-256 or P-384 keys, and no critical name constraints"
no_usable_root: "no given root is usable; give certificates in PEM. A board needs RSA, P-256 or P-384 keys, and no critical name constraints"
expired:        "it or an issuer has expired; renew it, or correct the node's clock"
premature:      "it or an issuer is not valid yet; correct the node's clock"
other_name:     "it is not for the name {host}; connect by a name that it lists"
unsupported:    "its chain needs SHA-256 or better, and keys of RSA-2048 or better, P-256 or P-384; issue it again"
invalid:        "it or an issuer may not be used for this purpose; issue it again for a TLS server"
# The remedies for an unknown root.
program_root:   "load the server's root in the program"
cluster_root:   "for a private server, add its root to ca.crt in ConfigMap kube-system/kube32-egress, or to --egress-ca of a simulator"
broker_root:    "for a private broker, give its root with kube32-cli mqtt connect --ca FILE"
