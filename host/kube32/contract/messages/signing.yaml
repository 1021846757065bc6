# Refusals of a node that runs signed firmware. {key} and {found} are the first digits of a public key's SHA-256.
missing: "the image is unsigned or truncated, and this node accepts only firmware signed with key {key}: use kube32-build with --signing-key"
other_key: "the image is signed with key {found}, and this node accepts only firmware signed with key {key}: use kube32-build update --signing-key"
invalid: "the image does not match its signature: it was modified or damaged after signing"
