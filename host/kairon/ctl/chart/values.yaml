# Required: the image built from host/kairon/deploy/Containerfile.
image: ""
imagePullSecrets: []
# The UID of kairon-runtime on the hosts, whose files the agents share. Most CSI drivers need 0.
uid: 10032

controller:
  replicas: 1
  # The image of the placeholder pods that make kubectl drain wait. The default is Kubernetes' own pause image.
  pauseImage: ""
  resources: {requests: {cpu: 50m, memory: 96Mi}, limits: {cpu: "1", memory: 512Mi}}

node:
  selector: {kairon.zyvor.dev/capable: "true"}
  # Host directories: kairon-runtime's --root, the disks of unbound PVCs, and those of hostPath and local volumes.
  root: /var/lib/kairon
  claims: ""
  volumePaths: []
  # The agents' journals and CSI mounts; the default is `node` below `root`. CSI drivers need an existing directory that they mount.
  state: ""
  runtime: http://127.0.0.1:7788
  relayPort: 9444
  healthPort: 8081
  # Driver name: socket on the host.
  thirdPartyCSIDrivers: {}
  # The only namespace from which the agents read Secrets, for CSI drivers and iSCSI CHAP.
  thirdPartyCSISecretNamespace: ""
  vfioAllow: []
  resources: {requests: {cpu: 50m, memory: 96Mi}, limits: {cpu: "1", memory: 512Mi}}

# Allows VNC through the agents.
console: {enabled: false}

relay:
  # Without it, the agents serve no consoles, logs, exec, saved states, diagnostics, images, templates or pools.
  enabled: true
  # Allows serial consoles.
  console: true
  # Who may run commands, copy files and open consoles in guests: users or admins. With "off", only consoles remain, for admins.
  exec: admins

# Allows the HTTP proxy to the ports in spec.sandbox.httpProxyPorts.
sandboxes: {httpProxy: true}

network:
  # Mirrors MachineNetworkPolicies that set spec.cilium.sync into CiliumNetworkPolicies.
  ciliumPolicySync: {enabled: false}

migration:
  # 0 is unlimited.
  maxConcurrentPerNode: 0
  maxConcurrentCluster: 0

# Snapshots of the disks in node.claims.
storage:
  enabled: false
  # For a cluster without a CSI snapshot controller.
  installSnapshotCRD: false
  resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: "1", memory: 256Mi}}

# The dashboard. Users sign in with their own Kubernetes token. Sessions are in memory, so it has one replica.
ui:
  enabled: false
  # A kubernetes.io/tls Secret in kairon-system. Without it, the certificate is self-signed.
  tlsSecret: ""
  serviceType: ClusterIP
  # Needs an image that was built with --build-arg CONSOLES=yes.
  consoles: false
  resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: "1", memory: 256Mi}}

# A PrometheusRule and a PodMonitor, for the Prometheus Operator.
alerts: {enabled: false}
