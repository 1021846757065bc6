# What the kubelet of every node serves. It answers the API server alone (its client certificate); everybody else asks
# /api/v1/nodes/<node>/proxy/<path>. Kubelets and the control plane both read this file: paths, parameters, answers.

# The name is the first segment of the path, `path` the segments that follow, percent-encoded; "..." is any number of them.
# Without `methods` any method is taken. A parameter that an endpoint does not have is ignored.
endpoints:
  healthz:       {methods: [GET], path: [], note: "ok"}
  pods:          {methods: [GET], path: [], note: "the objects of the node's pods, a PodList"}
  stats:         {methods: [GET], path: [], note: "CPU time and memory of the node and its containers, and how many requests of its listeners wait for pods"}
  routes:        {methods: [PUT], path: [], note: "the table by which the node's listeners reach Services"}
  claims:        {methods: [DELETE], path: [volume], note: "deletes the data of a claim that is gone"}
  storage:       {methods: [GET, PUT, DELETE], path: ["..."], note: "files of the node's storage"}
  proxy:         {path: [namespace, pod, "..."], note: "a request for a pod"}
  containerLogs:
    methods: [GET]
    path: [namespace, pod, container]
    note: "the log of a run"
    parameters:
      follow:       "true: until the run ends"
      previous:     "true: of the run before this one"
      containerID:  "of this run, whether it goes on or was the one before"
      timestamps:   "true: each line begins with its time"
      tailLines:    "only the last lines"
      limitBytes:   "the answer ends after so many bytes"
      sinceSeconds: "only lines of the last seconds"
      sinceTime:    "only lines since this time, RFC 3339"
      sinceRestore: "true: without the lines that a moved pod brought with it"
  # boot changes when the node restarts. reset is a chip's last reset reason, else "". text has the last lines, each
  # with the seconds since the node's first, and dropped counts the lines before them.
  nodeLog:
    methods: [GET]
    path: []
    note: "the node's own log"
  # A record is the line "NAMESPACE/PLURAL/NAME UID GENERATION", then the value. A pod reads a new value when it starts.
  savedStates:
    methods: [GET, PUT, DELETE]
    path: []
    note: "GET: each workload's saved state, as a line with the record's length, then the record; PUT: the body is one record"
    parameters:
      workload: "DELETE: the NAMESPACE/PLURAL/NAME whose record is deleted, if there is one"
    refusals: [BadRequest, InsufficientStorage]
  # HOLDER is the uid of the pod's controller, or of the pod. A pin has one number, so a PUT replaces that of any holder.
  savedOutputs:
    methods: [GET, PUT]
    path: []
    note: "GET: the line \"PIN HOLDER NUMBER\" for each number of k32_gpio_save; PUT: the body is one such line, without its end"
    refusals: [BadRequest, NotFound, InsufficientStorage]
  events:
    methods: [POST]
    path: [namespace, topic]
    note: "the body is an event for the subscribed pods; answers {\"delivered\": how many took it}"
    parameters:
      pod: "for this pod alone; with - for the viewers of event streams alone"

  # A move asks with leave=frozen, checkpoint and uid. The pod is then *held* for that Checkpoint: the kubelet looks by itself, and at
  # each /thaw, whether the Checkpoint is over and whose the pod is, and goes on with its copy or drops it. The copy outlives the pod's
  # binding to another node, and gives the same snapshot to whoever asks for the same Checkpoint.
  # With leave=frozen alone the pod is frozen until /thaw, or until it is bound elsewhere.
  checkpoint:
    methods: [POST]
    path: [namespace, pod, container]
    note: "freezes a pod between two calls and answers its snapshot (K32S) with the headers of k32s.yaml"
    parameters:
      leave:      "running (default): the pod goes on afterwards; frozen: it stays frozen"
      timeoutMs:  "how long the call that runs, and the pod's outbound calls, may take to end, and before that a socket's accepted requests; pod_freeze_timeout_min_ms to pod_freeze_timeout_max_ms"
      checkpoint: "metadata.name of the Checkpoint for which the pod is held; only with leave=frozen and uid"
      uid:        "metadata.uid of that Checkpoint"
      force:      "true: after timeoutMs the pod freezes despite its outbound calls; leave=frozen ends them. A node that is stopping always does so"
      periodic:   "true: the pod goes on elsewhere from this snapshot if the node is lost, so it is fenced from now on"
    refusals: [BadRequest, NotFound, NotMovable, Held, Timeout]
  blockers:
    methods: [GET]
    path: [namespace, pod, container]
    note: "answers {\"blockers\": [...]}: why the pod could not be frozen, as far as it shows while it runs on"
    refusals: [NotFound]
  footprint:
    methods: [GET]
    path: [namespace, pod, container]
    note: "what the container holds now, with the fields of a Checkpoint's status.footprint; unknown ones are omitted"
    refusals: [NotFound]
  # limits: the most that the node restores, by field of a footprint. freeBytes: memory left for pods. pods: what each NAMESPACE/NAME has
  # of it. assets: images whose files the node has. A node with a fixed pool adds podOverheadBytes, and largestBytes if the pool can
  # fragment. A node that counts modules as pod memory adds modules, the digests that it counts already. A node with hardware adds
  # pwmOutputs and pwmTimers (4 and 4 if they are missing), and one that saves its pods in flash adds flashFreeBytes.
  # A node with a fixed pool and sockets adds socketBytes and tlsSessionBytes, which it charges for each that a container requests.
  capacity:
    methods: [GET]
    path: []
    note: "what the node can restore now"
  # A migration continues whatever the response is.
  preload:
    methods: [POST]
    path: []
    note: "downloads and translates the module of a pod that is about to migrate here; the body is ignored"
    parameters:
      image:  "the container's image"
      digest: "the SHA-256 of its module, in hex"
      program: "the reference to its stored Python program, if it has one; only the firmware fetches it ahead"
      memoryLimit: "the container's memory limit in bytes, if it has one; only the simulator's code depends on it"
    refusals: [BadRequest, NotFound, InsufficientStorage]
  thaw:
    methods: [POST]
    path: [namespace, pod, container]
    note: "answers {\"thawed\": true} when the pod goes on. For a pod that is held it means: look now"
    refusals: [NotFound, Held, ServiceUnavailable]

  # docs/reference/hardware.md has the requests and the format of the state.
  hardware:
    methods: [GET, POST, PUT, DELETE]
    path: ["..."]
    note: "the state of the board's hardware, and the inputs of a simulated board"
    parameters:
      after: "a change number: the response waits until the state has another, for change_wait_ms at most"
    refusals: [BadRequest, NotFound, Conflict, RequestEntityTooLarge]

  # Firmware over the network, for boards and for the firmware as a process. The image goes into the slot that is not in use; the node
  # saves its pods and starts it on trial. It stays once the node has been Ready for board_confirm_ms, else the old one comes back.
  firmware:
    methods: [GET, PUT]
    path: []
    note: "GET: what runs, and what would fit; PUT: the body is an image, and the response precedes the reboot. The running image's data file is stored without a restart"
    parameters:
      sha256:  "of the image, in hex: nothing is written without it, and nothing else is started"
      version: "of the image, for people"
      restart: "pods that are not saved and restart without their state, as NAMESPACE/NAME with commas between them"
    refusals: [BadRequest, Forbidden, NotFound, Conflict, RequestEntityTooLarge, InsufficientStorage]

# Requests to `proxy` and `events` may have the header X-Kube32-Generation, a decimal number. The kubelet refuses one whose number is 0 or
# below the highest that it has seen, with 503 and that number in the same header. See "Request order" in docs/internals/architecture.md.

# What passes between a client and a pod, on every way: the kubelet's /proxy, a node's listeners, k32_http_call.
headers:
  of_a_connection:                     # each side of a proxy has its own; names in lower case
    [connection, keep-alive, proxy-authenticate, proxy-authorization, proxy-connection, te, trailer, transfer-encoding, upgrade]
  of_a_body: [content-length]          # whoever sends a message sets them, never the pod that made it
  for_pods: [Cookie, Content-Type, X-Request-Id, X-Forwarded-For, Accept-Encoding]   # what of a client's headers matters to a pod
  of_a_call: [content-type, cookie, x-request-id, accept-encoding]   # what one pod may tell another by k32_http_call
no_body: [204, 205, 304]               # statuses of answers that have none

# How a node becomes one: a POST to the path of `virtual` in resources.yaml, with the join token or with the node's own token from
# before, of {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": ...}. The answer is the same object with a status.
# A node without TLS has a token from `kube32-cli node add`. It sends no certificate requests and gets nothing: the answer tells it that
# token and versions are right. The API server proves itself to it by `proof`, as a bearer token.
# Whoever listens there learns token and proof, and may read and ask in their place. So firmware needs more: the second half of what
# `kube32-cli node add` prints, TOKEN.KEY, never travels. With it the API server signs each image: HMAC-SHA256 in hex, with the key,
# of the node's `challenge` (GET /firmware; good for one image), a line end, and the image's SHA-256 in hex.
join:
  spec:
    nodeName:       "a DNS subdomain"
    request:        "PEM: a certificate request for O=system:nodes, CN=system:node:<nodeName>"
    servingRequest: "PEM: another one, for the kubelet's endpoints"
    addresses:      "where the node is reached"
    plain:          "true, and no more than nodeName: somebody adds a node without TLS. The status has its token"
    versions:       "{k32s, abi}: of snapshots and of the pod ABI. They must be the cluster's: pods could not move otherwise"
  status:
    certificate:        "PEM: proves the node to the API server, as its token does"
    servingCertificate: "PEM: for the kubelet's endpoints, with the DNS name <nodeName>.node.kube32"
    ca:                 "PEM: the cluster's CA, which signed the certificate that the API server shows to kubelets"
    token:              "of the node. One that joined with its own keeps it; of a node without TLS it is TOKEN.KEY"
    plain:              "HOST:PORT where nodes without TLS are served"
  proof: kubelet                       # HMAC-SHA256 in hex of this word, with the node's token as the key

# A refusal is JSON: {"reason": ..., "message": ...} and the `fields` named here. Every reason has one status.
# Some have a `cause` of messages/causes.yaml, which is more specific.
refusals:
  BadRequest:              {status: 400, note: "a parameter is wrong"}
  Forbidden:               {status: 403, note: "the client is not the API server"}
  NotFound:                {status: 404, note: "no such path, pod or container here; /thaw: not frozen, or not this node's any more"}
  MethodNotAllowed:        {status: 405}
  Conflict:                {status: 409, note: "storage: a folder where a file is meant, or the other way round; firmware: another update or a move is under way"}
  NotMovable:              {status: 409, fields: [blockers], note: "the pod cannot be frozen and goes on; every reason is listed"}
  Held:                    {status: 409, fields: [checkpoint], note: "the pod is held for this Checkpoint, which is not over"}
  RequestEntityTooLarge:   {status: 413}
  HeadersTooLarge:         {status: 431}
  ServiceUnavailable:      {status: 503, note: "the node has no storage; /thaw: the API server does not say whose the pod is, ask again"}
  Timeout:                 {status: 504, fields: [blockers], note: "a call outlasted timeoutMs; the pod goes on"}
  InsufficientStorage:     {status: 507}
