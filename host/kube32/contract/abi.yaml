# The pod ABI, version 1. Modules that are built for it run on every Kube32, with SDKs for C, Rust and AssemblyScript.
# Types: a result and the parameters; i is i32, I is i64, f is f32, v nothing.
version: 1
module: env

errors:
  K32_ERR_PERM:        {value: -1,   text: "permission denied"}
  K32_ERR_NOENT:       {value: -2,   text: "not found"}
  K32_ERR_IO:          {value: -5,   text: "I/O error"}
  K32_ERR_TOOBIG:      {value: -7,   text: "buffer too small"}
  K32_ERR_BADF:        {value: -9,   text: "bad handle"}
  K32_ERR_AGAIN:       {value: -11,  text: "empty or full; try again"}
  K32_ERR_NOMEM:       {value: -12,  text: "out of memory"}
  K32_ERR_FAULT:       {value: -14,  text: "bad pointer"}
  K32_ERR_BUSY:        {value: -16,  text: "busy"}
  K32_ERR_EXIST:       {value: -17,  text: "already exists"}
  K32_ERR_XDEV:        {value: -18,  text: "the paths are in different volumes"}
  K32_ERR_NODEV:       {value: -19,  text: "no such device on this node"}
  K32_ERR_NOTDIR:      {value: -20,  text: "not a directory"}
  K32_ERR_ISDIR:       {value: -21,  text: "is a directory"}
  K32_ERR_INVAL:       {value: -22,  text: "invalid argument"}
  K32_ERR_MFILE:       {value: -24,  text: "too many open handles"}
  K32_ERR_NOSPC:       {value: -28,  text: "storage full"}
  K32_ERR_NAMETOOLONG: {value: -36,  text: "the name is too long"}
  K32_ERR_NOTEMPTY:    {value: -39,  text: "the directory is not empty"}
  K32_ERR_LOOP:        {value: -40,  text: "call loop detected"}
  K32_ERR_TLS:         {value: -71,  text: "TLS failed"}
  K32_ERR_NOTSUP:      {value: -95,  text: "not supported in this cluster"}
  K32_ERR_CONNRESET:   {value: -104, text: "the connection was reset"}
  K32_ERR_TIMEOUT:     {value: -110, text: "timed out"}
  K32_ERR_CONNREFUSED: {value: -111, text: "the connection was refused"}
  K32_ERR_HOSTUNREACH: {value: -113, text: "host unreachable"}
  K32_ERR_CERT:        {value: -129, text: "the certificate is not trusted"}

limits:
  request_bytes: 16384     # the request as k32_handle gets it, unless kube32.io/request-bytes says more; larger is 413
  budget_units: 4000000000 # of kube32.io/execution-budget when not set; here that many stand for pod_call_timeout_ms
  stack_least_bytes: 512   # kube32.io/wasm-stack
  stack_most_bytes: 65536
  reply_bytes: 16384       # of k32_http_call's body and response headers line by line; larger is -14
  event_bytes: 200         # k32_event_emit
  message_bytes: 16384     # k32_publish
  topic_bytes: 64
  state_bytes: 1024        # k32_state_save
  channels: 16             # that one pod has open
  channel_messages: 16     # waiting in one channel; more is -11
  interlock_members: 16    # that one container announces with k32_interlock
  interlock_name_bytes: 96
  key_bytes: 64            # the name of a variable
  type_bytes: 127          # Content-Type of k32_resp_begin
  early_headers: 8         # before k32_resp_begin
  header_name_bytes: 64
  header_value_bytes: 256
  tick_again_ms: 10        # after a k32_tick that gave more than 0
  files: 4
  file_path_bytes: 96
  file_piece_bytes: 4096   # of one read, write or list
  file_rewrite_bytes: 7168 # the largest file that always survives a rewrite which meets -28
  file_rewrite_ms: 10000   # a file that has been open for longer is no longer a rewrite
  file_full_percent: 90    # of a volume, for the Event VolumeNearlyFull
  storage_path_bytes: 248  # in a node's storage API, for the files of PVCs
  method_bytes: 16         # of k32_http_call
  url_bytes: 512
  call_headers_bytes: 2048
  call_timeout_ms: 5000
  call_timeout_max_ms: 60000
  open_calls: 6            # that one container has begun with k32_http_open, and not closed
  open_request_bytes: 8192 # of the URL and the headers of such a call
  open_response_bytes: 8192 # of the head of an outside host's response; further headers are omitted
  stream_bytes: 32768      # a call with a longer body counts as a stream
  stream_timeout_ms: 3600000 # the default and the maximum of a stream's timeout
  call_destinations: 16    # approved destinations of calls that a node remembers
  call_review_ms: 2000     # then a call to such a destination proceeds without the control plane
  chip_milli_degrees: 40000 # what a node without a thermometer shows
  symbol_characters: 100   # of a function's name in a backtrace
  symbol_depth: 16         # nesting of a Rust symbol that is demangled
  symbol_steps: 500        # its paths and types
  net_host_bytes: 253      # k32_net_connect and k32_net_tls
  net_datagram_bytes: 1024
  net_roots_bytes: 4096    # k32_net_tls, with its cipher suites
  net_connect_ms: 15000    # of the review and the connection together, and of a TLS handshake
  net_review_ms: 5000      # then the control plane counts as unreachable
  net_review_gap_ms: 50    # between two reviews of one container
  net_destinations: 4      # approved destinations that a run remembers
  net_linger_ms: 5000      # for the unsent data of a closed socket
  net_requests: 4          # Service requests that a container has accepted and not closed
  net_request_ms: 30000    # until a Service request is accepted, and between two parts of its response
  net_line_bytes: 512      # a line in the head of such a response
  chain_pods: 8            # that a request may have come through; the next call is -40

file_flags: {K32_FS_O_RDONLY: 0, K32_FS_O_WRONLY: 1, K32_FS_O_RDWR: 2, K32_FS_O_CREAT: 0x40, K32_FS_O_EXCL: 0x80, K32_FS_O_TRUNC: 0x200, K32_FS_O_APPEND: 0x400}
seek: {K32_SEEK_SET: 0, K32_SEEK_CUR: 1, K32_SEEK_END: 2}

# Other numbers that sources for C use by name.
constants:
  K32_HANDLE_ERR_NO_RESPONSE: -1
  K32_HANDLE_ERR_BAD_REQUEST: -2
  K32_GPIO_INPUT: 0
  K32_GPIO_OUTPUT: 1
  K32_GPIO_INPUT_PULLUP: 2
  K32_GPIO_INPUT_PULLDOWN: 3
  K32_GPIO_DEBOUNCE_MS: 256
  K32_PIN_NONE: -1
  K32_PIN_DEPLOYED: -2
  # The format of k32_uart_setup. 0 is 8 data bits, no parity and 1 stop bit.
  K32_UART_BITS_7: 1
  K32_UART_BITS_6: 2
  K32_UART_BITS_5: 3
  K32_UART_EVEN: 4
  K32_UART_ODD: 8
  K32_UART_STOP_2: 16
  K32_UART_INVERT_RX: 32
  K32_UART_INVERT_TX: 64
  K32_UART_MAX_TIMEOUT_MS: 1000
  K32_RMT_MAX_DURATIONS: 512
  K32_RMT_MAX_FRAME_US: 500000
  K32_RMT_RX_QUEUE_FRAMES: 8
  K32_RMT_RX_QUEUE_DURATIONS: 512
  K32_ONEWIRE_RESET: 1
  K32_ONEWIRE_BITS: 2
  K32_ONEWIRE_MAX_BYTES: 64
  K32_PULSE_MAX_DURATIONS: 256
  K32_PULSE_MAX_IDLE_US: 30000
  K32_PULSE_MAX_TIMEOUT_MS: 1000
  K32_PULSE_MAX_FILTER_US: 1000000
  K32_SPI_CPHA: 1
  K32_SPI_CPOL: 2
  K32_SPI_LSB_FIRST: 4
  K32_STRIP_SLOW: 1
  K32_STRIP_RGBW: 2
  K32_STRIP_RED_FIRST: 4
  K32_STRIP_MAX_BYTES: 4096
  K32_EDGE_RISING: 1
  K32_EDGE_FALLING: 2
  K32_EDGE_BYTES: 12
  K32_EDGES_MAX_CAPACITY: 2048
  K32_SPEAKER_MAX_PCT: 25
  # The results of k32_fs_stat.
  K32_FS_FILE: 0x8000
  K32_FS_DIRECTORY: 0x4000
  # The flags of k32_net_connect, k32_net_accept and k32_net_tls, and the bits of k32_net_status.
  K32_NET_UDP: 0x10000
  K32_NET_VERIFY: 1
  K32_INTERLOCK_READ: 0
  K32_INTERLOCK_RELEASE: 1
  K32_INTERLOCK_CLAIM: 2
  K32_NET_READABLE: 1
  K32_NET_WRITABLE: 4
  K32_NET_STREAM: 0x20000
  K32_NET_PEER_BYTES: 6
  # The flags of k32_http_open. k32_http_recv takes the first, and K32_HTTP_AWAIT, which is only for it.
  K32_HTTP_STREAM: 1
  K32_HTTP_MAY_WAIT: 2
  K32_HTTP_UNVERIFIED: 4
  K32_HTTP_OUTSIDE: 8
  K32_HTTP_AWAIT: 16
  # The TLS reports of k32_net_accept. The last two are also flags of k32_net_tls.
  K32_NET_TLS_CIPHER: 0x100
  K32_NET_TLS_FAILURE: 0x200
  K32_NET_TLS_CERTIFICATES: 0x400
  K32_NET_TLS_SUITES: 0x800
  K32_BLOB_MAX_OPEN: 4
  K32_BLOB_NAME_MAX: 47
  K32_NEED_MOVING: 1
  K32_NEED_MAX_BYTES: 256
  # The low byte of k32_key_event, for keys that are not printable. The arrows are consecutive.
  K32_KEY_BACKSPACE: 8
  K32_KEY_TAB: 9
  K32_KEY_ENTER: 10
  K32_KEY_UP: 17
  K32_KEY_DOWN: 18
  K32_KEY_LEFT: 19
  K32_KEY_RIGHT: 20
  K32_KEY_ESC: 27
  # Its other bits, in the order of keyboard.modifiers in hardware.yaml.
  K32_MOD_SHIFT: 0x100
  K32_MOD_FN: 0x200
  K32_MOD_CTRL: 0x400
  K32_MOD_OPT: 0x800
  K32_MOD_ALT: 0x1000

# What the client gets when the pod gives no answer. retry_s: Retry-After.
answers:
  no_response: {status: 500, body: '{"error":"pod_failure","message":"workload produced no response"}'}
  no_buffer:   {status: 502, body: '{"error":"pod_failure"}'}
  too_large:   {status: 413, body: '{"error":"too_large","message":"request exceeds 16 KiB"}'}
  frozen:      {status: 503, retry_s: 1, body: '{"error":"unavailable","message":"the pod is frozen for a checkpoint"}'}
  not_here:    {status: 503, retry_s: 2, body: '{"error":"unavailable","message":"no request-handling pod on this node"}'}
  loop:        {status: 508, body: '{"error":"loop_detected","message":"the pod is already serving this call chain"}'}
  not_acceptable: {status: 406, body: '{"error":"not_acceptable","message":"this file is here only as gzip"}'}

# The word in "error" of other answers of this form, by their status; pod_failure for the rest.
failures: {400: bad_request, 403: forbidden, 404: not_found, 500: internal, 503: unavailable, 504: timeout}

# Content-Type of k32_resp_asset by the file's ending; others are application/octet-stream.
asset_types:
  css: text/css; charset=utf-8
  csv: text/csv; charset=utf-8
  gif: image/gif
  htm: text/html; charset=utf-8
  html: text/html; charset=utf-8
  ico: image/x-icon
  jpeg: image/jpeg
  jpg: image/jpeg
  js: text/javascript; charset=utf-8
  json: application/json
  map: application/json
  md: text/markdown; charset=utf-8
  mjs: text/javascript; charset=utf-8
  mp3: audio/mpeg
  mp4: video/mp4
  ogg: audio/ogg
  pdf: application/pdf
  png: image/png
  svg: image/svg+xml
  txt: text/plain; charset=utf-8
  wasm: application/wasm
  wav: audio/wav
  webmanifest: application/manifest+json
  webp: image/webp
  woff: font/woff
  woff2: font/woff2
  xml: application/xml

# What a pod asks for, in resources.requests (limits when there are no requests) or securityContext.capabilities.add. A
# resource that ends with - or / stands for all that begin so. annotations of the pod grant to all its containers.
# portable: not tied to a node's hardware. Every other grant blocks a migration. absent: no node has this hardware.
grants:
  call:       {resources: [], capabilities: [SERVICE_CALL], portable: true}
  ipc:        {resources: [hardware.kube32.io/ipc], capabilities: [CHANNEL_IPC, IPC], portable: true}
  display:    {resources: [hardware.kube32.io/tft-display], capabilities: [DISPLAY, TFT_DISPLAY]}
  keyboard:   {resources: [hardware.kube32.io/keyboard], capabilities: [KEYBOARD]}
  touch:      {resources: [hardware.kube32.io/touch], capabilities: [TOUCH], absent: true}
  speaker:    {resources: [hardware.kube32.io/speaker], capabilities: [SPEAKER, AUDIO]}
  microphone: {resources: [hardware.kube32.io/microphone], capabilities: [MICROPHONE, MIC], absent: true}
  led:        {resources: [hardware.kube32.io/led], capabilities: [LED]}
  chip-temp:  {resources: [hardware.kube32.io/chip-temp], capabilities: [CHIP_TEMP]}
  interact:   {resources: [hardware.kube32.io/interact], capabilities: [INTERACT], absent: true}
  camera:     {resources: [hardware.kube32.io/camera], capabilities: [CAMERA], absent: true}
  qr-scanner: {resources: [hardware.kube32.io/qr-scanner], capabilities: [QR_SCANNER], absent: true}
  imu:        {resources: [hardware.kube32.io/imu], capabilities: [IMU], absent: true}
  motor:      {resources: [hardware.kube32.io/motor], capabilities: [MOTOR], absent: true}
  gpio:       {resources: [esp32.io/gpio, esp32.io/gpio-, esp.io/gpio, esp.io/gpio-], capabilities: []}
  adc:        {resources: [esp32.io/adc, esp32.io/adc1-channel-, esp.io/adc, esp.io/adc1-channel-], capabilities: []}
  i2c:        {resources: [esp32.io/i2c, esp32.io/i2c-bus-, esp.io/i2c, esp.io/i2c-bus-, kube32.io/i2c-device], capabilities: [], annotations: [kube32.io/i2c-device]}
  uart:       {resources: [esp32.io/uart, esp32.io/uart-, esp.io/uart, esp.io/uart-], capabilities: []}
  rmt-tx:     {resources: [esp32.io/rmt-tx, esp.io/rmt-tx], capabilities: []}
  rmt-rx:     {resources: [esp32.io/rmt-rx, esp.io/rmt-rx], capabilities: [], absent: true}
  sd:         {resources: [hardware.kube32.io/sd], capabilities: [SD, SD_CARD]}
  spi:        {resources: [esp32.io/spi], capabilities: []}
  strip:      {resources: [esp32.io/strip], capabilities: []}
  edges:      {resources: [esp32.io/edges], capabilities: []}
  sockets:    {resources: [], capabilities: [SOCKETS], portable: true}

# Exports of type v() that run static constructors. The first one found is called once before k32_init, and not after a
# restore. Each names the export that would call it by itself, in which case the node does not.
constructors: {_initialize: "", __wasm_call_ctors: _start}

# A trap's message names the innermost function whose name has none of these prefixes.
library_prefixes: ["std::", "core::", "alloc::", "panic_abort::", "rust_", "_rust_", "__rust", "<", "~lib/", "assembly/kube32/", "kube32.", "debug.", "abort", "__assert"]

# other_type is accepted too, and called with zeros.
exports:
  k32_init:     {type: i(),     kind: life-cycle, doc: "Once, when the container starts without a snapshot. A nonzero result fails the start."}
  k32_alloc:    {type: i(i),    kind: life-cycle, doc: "Before each k32_handle and k32_event. Returns a buffer of the given size, or 0."}
  k32_handle:   {type: i(ii),   kind: request, doc: "For each HTTP request, with its address and length. The result is not sent to the client."}
  k32_tick:     {type: i(i),    kind: request, doc: "At startup, then every kube32.io/tick-interval. A positive result requests another tick in 10 ms."}
  k32_event:    {type: i(iiii), kind: request, doc: "For each event on a subscribed topic, with the address and length of the topic and the payload."}
  k32_restored: {type: i(),     kind: life-cycle, doc: "Instead of k32_init after a restore. A nonzero result fails the restore."}
  k32_stop:     {type: i(),     kind: life-cycle, doc: "The last call before a graceful stop discards the pod's memory. The result is ignored."}
  _start:       {type: i(),     kind: entry-point, doc: "Entry point: runs once, on its own thread. Such a pod cannot migrate."}
  app_main:     {type: i(),     kind: entry-point, doc: "Entry point that returns its exit code."}
  main:         {type: i(), other_type: i(ii), kind: entry-point, doc: "Entry point that returns its exit code."}

# group: what answers a call. device: -1 without the grant, -19 on a node without the device.
# kernel: traps when it is called. params are for C: i int32_t, u uint32_t, f float; pointers: s text, c text that is written,
# b bytes, o bytes that are written, w uint32_t, I int32_t, F and G floats that are written or read. waits: a call may take
# long, and the node does something else meanwhile. extension: only this Kube32 has it; elsewhere a call to it traps.
# since: the release that added it, as "MAJOR.MINOR". Give it to every new function, so that pods avoid nodes that lack it.
# Remove it when every release in the version window has the function.
functions:
  k32_resp_begin: {type: v(iii), group: http, params: "status:i type:s type_len:u",
    doc: "Starts the response; later calls are ignored. The content type defaults to application/json."}
  k32_resp_header: {type: v(iiii), group: http, params: "name:s name_len:u value:s value_len:u",
    doc: "Sets a response header; an empty value removes it. No effect once the body has started."}
  k32_resp_write: {type: i(ii), group: http, params: "data:b len:u",
    doc: "Streams a chunk of the body, of any length, to the client. Returns the bytes written."}
  k32_resp_end: {type: v(), group: http,
    doc: "Completes the response. The call may continue."}
  k32_resp_asset: {type: i(iii), group: http, params: "path:s path_len:u status:u",
    doc: "Responds with a static asset of the image. The path has no leading /; status 0 means 200. On K32_ERR_NOENT nothing was sent."}
  k32_log: {type: v(ii), group: node, params: "text:s len:u",
    doc: "Writes one line to the pod log."}
  k32_time_ms: {type: I(), group: node,
    doc: "Monotonic pod clock. It pauses while the pod is frozen and continues after a restore."}
  k32_unix_time_ms: {type: I(), group: node,
    doc: "Wall-clock time, or 0 if the node's clock is not set."}
  k32_random: {type: i(), unsigned: true, group: node,
    doc: "32 random bits."}
  k32_env_get: {type: i(iiii), group: node, params: "key:s key_len:u out:c cap:u",
    doc: "Copies an environment variable, truncated to cap and NUL-terminated if that fits. Returns its full length, or -1."}
  k32_mem_stats: {type: i(ii), group: node, params: "used:w limit:w",
    doc: "Reports the current and maximum size of linear memory in bytes."}
  esp32_get_time_us: {type: I(), group: node,
    doc: "The same clock as k32_time_ms, in microseconds."}
  esp32_delay_ms: {type: v(i), waits: true, group: node, params: "ms:u",
    doc: "Sleeps."}
  k32_exit: {type: v(i), extension: true, group: node, params: "code:i",
    doc: "Terminates the container with an exit code, from any call."}
  k32_state_save: {type: i(ii), extension: true, group: node, params: "data:b len:u",
    doc: "Replaces the workload's saved state, up to 1 KiB, atomically and durably. K32_ERR_AGAIN if the write limit is reached: nothing is stored, so call it again later."}
  k32_state_load: {type: i(ii), extension: true, group: node, params: "out:o cap:u",
    doc: "Copies the workload's saved state, truncated to cap. Returns its full length, or K32_ERR_NOENT if there is none."}
  k32_http_call: {type: i(iiiiiiiiiiii), waits: true, group: call, grant: call, params: "method:s method_len:u url:s url_len:u headers:s headers_len:u body:b body_len:u answer:o cap:u answer_len:w timeout_ms:u",
    doc: "Sends a blocking request to a Service, the API server or an outside host, and returns the HTTP status. Header lines end with CRLF. timeout_ms is 5 s if 0, and at most 60 s."}
  k32_http_status: {type: i(), group: call,
    doc: "Status of the last response, also after K32_ERR_TOOBIG; 0 if there was none."}
  k32_event_emit: {type: i(iiii), group: events, grant: ipc, params: "topic:s topic_len:u data:b len:u",
    doc: "Publishes up to 200 bytes on a topic. Returns len, even without subscribers."}
  k32_publish: {type: i(iiii), group: events, grant: ipc, params: "topic:s topic_len:u data:b len:u",
    doc: "Publishes on a topic, up to the node's event payload size (1 to 16 KiB). Returns len, even without subscribers."}
  kube32_channel_open: {type: i(ii), group: events, grant: ipc, params: "name:s flags:u",
    doc: "Opens a channel and returns a new handle. The name is NUL-terminated; flags are ignored."}
  kube32_channel_send: {type: i(iii), group: events, grant: ipc, params: "channel:i data:b len:u",
    doc: "Appends a message to the channel's queue on this node. Returns len."}
  kube32_channel_recv: {type: i(iiii), waits: true, group: events, grant: ipc, params: "channel:i buf:o cap:u timeout_ms:u",
    doc: "Dequeues the oldest message, truncated to cap. Blocks for up to timeout_ms."}
  kube32_channel_close: {type: i(i), group: events, grant: ipc, params: "channel:i",
    doc: "Closes a handle."}
  k32_fs_open: {type: i(iii), group: files, params: "path:s path_len:u flags:u",
    doc: "Opens a file and returns a descriptor (0 or higher). flags: K32_FS_O_RDONLY, WRONLY or RDWR, with CREAT, EXCL, TRUNC or APPEND."}
  k32_fs_read: {type: i(iii), group: files, params: "file:i buf:o len:u",
    doc: "Reads up to 4096 bytes. Returns the count, or 0 at end of file."}
  k32_fs_write: {type: i(iii), group: files, params: "file:i data:b len:u",
    doc: "Writes up to 4096 bytes. Returns the count."}
  k32_fs_close: {type: i(i), group: files, params: "file:i",
    doc: "Closes a descriptor."}
  k32_fs_size: {type: i(i), group: files, params: "file:i",
    doc: "The file's size in bytes."}
  k32_fs_seek: {type: i(iii), extension: true, group: files, params: "file:i offset:i origin:i",
    doc: "Sets and returns the file position. origin is K32_SEEK_SET, CUR or END."}
  k32_fs_list: {type: i(iiii), group: files, params: "dir:s dir_len:u out:c cap:u",
    doc: "Lists a directory, one name per line; directory names end with /. An empty path lists the PVC root."}
  k32_fs_remove: {type: i(ii), group: files, params: "path:s path_len:u",
    doc: "Removes a file or an empty directory."}
  k32_blob_open: {type: i(ii), group: blobs, params: "name:s name_len:u",
    doc: "Opens a blob listed in the kube32.io/blobs annotation. Returns a handle."}
  k32_blob_size: {type: i(i), group: blobs, params: "blob:i",
    doc: "Returns the blob's size in bytes."}
  k32_blob_read: {type: i(iiii), group: blobs, params: "blob:i offset:u buf:o len:u",
    doc: "Reads at an offset. Returns the count, or 0 past the end."}
  k32_blob_mapped: {type: i(i), group: blobs, params: "blob:i",
    doc: "Returns 1 if the blob is memory-mapped; 0 in the simulator."}
  k32_blob_close: {type: i(i), group: blobs, params: "blob:i",
    doc: "Closes a handle."}
  k32_need: {type: i(ii), group: devices, params: "devices:s len:u",
    doc: "Returns 0 if all listed devices are granted and present, K32_ERR_PERM if one is not granted, K32_ERR_NODEV if one is absent."}
  k32_matvec_i8: {type: i(iiiifiii), group: kernel, params: "out:F w:b w_scale:G x:b x_scale:f rows:u cols:u row_stride:u",
    doc: "Multiplies an int8 matrix by an int8 vector."}
  k32_matvec_i4: {type: i(iiiifiii), group: kernel, params: "out:F w:b w_scale:G x:b x_scale:f rows:u cols:u row_stride:u",
    doc: "Multiplies an int4 matrix by an int8 vector."}
  k32_matmul_i8: {type: i(iiiiiiiii), group: kernel, params: "out:F w:b w_scale:G x:b x_scale:G rows:u cols:u row_stride:u n:u",
    doc: "Multiplies an int8 matrix by n int8 vectors."}
  k32_matmul_i4: {type: i(iiiiiiiii), group: kernel, params: "out:F w:b w_scale:G x:b x_scale:G rows:u cols:u row_stride:u n:u",
    doc: "Multiplies an int4 matrix by n int8 vectors."}
  k32_matvec_f32_i8: {type: i(iiiifiiii), group: kernel, params: "out:F w:b w_scale:G x:G alpha:f rows:u cols:u row_stride:u scale_stride:u",
    doc: "Multiplies an int8 matrix by a float vector."}
  k32_vecmat_f32_i8: {type: i(iiiiiiii), group: kernel, params: "out:F w:b w_scale:G x:G rows:u cols:u row_stride:u scale_stride:u",
    doc: "Multiplies a float vector by an int8 matrix."}
  k32_softmax_f32: {type: i(ii), group: kernel, params: "x:F n:u",
    doc: "Softmax in place."}
  k32_rmsnorm_f32: {type: i(iiiiif), group: kernel, params: "out:F x:G w:G n:u count:u eps:f",
    doc: "Normalises count vectors by their root mean square."}
  k32_quantize_i8: {type: i(iiiii), group: kernel, params: "q:o scale:F x:G n:u count:u",
    doc: "Floats to int8, with a scale for each vector."}
  k32_quantize_i8_static: {type: i(iifi), group: kernel, params: "q:o x:G inv:f n:u",
    doc: "Floats to int8, with a given scale."}
  k32_rope_f32: {type: i(iiiii), group: kernel, params: "x:F cs:G n:u head_size:u count:u",
    doc: "Rotary position embedding in place."}
  k32_swiglu_f32: {type: i(iii), group: kernel, params: "x:F g:G n:u",
    doc: "SwiGLU in place."}
  k32_add_f32: {type: i(iii), group: kernel, params: "x:F y:G n:u",
    doc: "Adds y to x."}
  k32_add_f32_i8: {type: i(iifi), group: kernel, params: "x:F q:b scale:f n:u",
    doc: "Adds scaled int8 to x."}
  k32_argmax_f32: {type: i(ii), group: kernel, params: "x:G n:u",
    doc: "Returns the index of the first maximum."}
  k32_fft_q15: {type: i(iiiii), group: kernel, params: "re:o im:o n:u tw_re:b tw_im:b",
    doc: "Butterflies of a radix-2 FFT in place."}
  k32_attention_f32_i8: {type: i(iiiiiifiiiiiii), group: kernel, params: "out:F kq:b ks:G vq:b vs:G q:G scale:f heads:u kv_heads:u head_size:u kv_stride:u pos0:u n:u att:F",
    doc: "Causal attention over a cache of int8."}
  k32_attention_full_f32_i8: {type: i(iiiiiifiiiiiii), group: kernel, params: "out:F kq:b ks:G vq:b vs:G q:G scale:f heads:u kv_heads:u head_size:u kv_stride:u rows:u n:u att:F",
    doc: "Attention over all rows of a cache of int8."}
  k32_conv3x3_i8: {type: i(iiiiifiiiiiiiii), group: kernel, params: "out:F w:b w_scale:G bias:G in:b in_scale:f cin:u cout:u height:u width:u stride:u up:u n:u y0:u y1:u",
    doc: "3 by 3 convolution."}
  k32_raster_columns: {type: i(iiiiiiiii), group: kernel, params: "a:u b:u c:u d:u e:u f:u g:u h:u i:u",
    doc: "Draws textured columns."}
  k32_raster_spans: {type: i(iiiiiii), group: kernel, params: "a:u b:u c:u d:u e:u f:u g:u",
    doc: "Draws textured spans."}
  k32_display_text: {type: i(iiiiii), waits: true, group: device, grant: display, params: "x:i y:i text:s len:u fg:u bg:u",
    doc: "Writes text; colours are RGB565."}
  k32_display_rect: {type: i(iiiii), waits: true, group: device, grant: display, params: "x:i y:i w:i h:i color:u",
    doc: "Fills a rectangle."}
  k32_display_bar: {type: i(iiiiiii), waits: true, group: device, grant: display, params: "x:i y:i w:i h:i percent:u fg:u bg:u",
    doc: "Draws a bar that is filled to a percentage."}
  k32_display_blit: {type: i(iiiii), waits: true, group: device, grant: display, params: "x:i y:i w:i h:i pixels:b",
    doc: "Draws an RGB565 bitmap."}
  k32_display_blit_pal: {type: i(iiiiii), waits: true, group: device, grant: display, params: "x:i y:i w:i h:i indices:b colors:b",
    doc: "Draws a bitmap with a 256-color palette."}
  k32_display_info: {type: i(iii), group: device, grant: display, params: "width:I height:I format:I",
    doc: "Width, height and pixel format of the display."}
  k32_key_read: {type: i(), group: device, grant: keyboard,
    doc: "The next key as ASCII, K32_ERR_AGAIN if none was pressed. The arrows are U, D, L and R; k32_key_event distinguishes them."}
  k32_touch_read: {type: i(ii), group: device, grant: touch, params: "points:o max:u",
    doc: "Reads the touch points. Returns their count."}
  k32_tone: {type: i(iii), waits: true, group: device, grant: speaker, params: "hz:u ms:u percent:u",
    doc: "Plays a tone and blocks until it finishes."}
  k32_audio_play: {type: i(iiii), waits: true, group: device, grant: speaker, params: "samples:b count:u rate:u percent:u",
    doc: "Plays 16-bit samples. Returns their count."}
  k32_mic_read: {type: i(iii), waits: true, group: device, grant: microphone, params: "out:o max:u timeout_ms:u",
    doc: "Records 16-bit samples at 16 kHz. Returns their count."}
  k32_led_set: {type: i(ii), waits: true, group: device, grant: led, params: "led:u color:u",
    doc: "Sets an LED color (0xRRGGBB)."}
  esp32_chip_temp_read: {type: i(i), group: devices, grant: chip-temp, params: "milli_degrees:I",
    doc: "The chip's temperature in thousandths of a degree Celsius."}
  k32_interact_read: {type: i(i), group: device, grant: interact, params: "out:o",
    doc: "State of the buttons and sensors of an interaction module."}
  k32_interact_led_set: {type: i(ii), group: device, grant: interact, params: "led:u color:u",
    doc: "Sets an LED of the interaction module."}
  k32_interact_ir_send_nec: {type: i(ii), group: device, grant: interact, params: "address:u command:u",
    doc: "Sends an infrared code."}
  k32_camera_info: {type: i(i), group: device, grant: camera, params: "out:o",
    doc: "Size and format of the camera's pictures."}
  k32_camera_capture_jpeg: {type: i(iii), group: device, grant: camera, params: "out:o cap:u quality:u",
    doc: "Captures a JPEG image. Returns its size."}
  k32_camera_preview: {type: i(), group: device, grant: camera,
    doc: "Shows the camera's picture on the display."}
  esp32_gpio_set_mode: {type: i(ii), group: device, grant: gpio, params: "pin:i mode:i",
    doc: "Makes a pin an input or an output, K32_GPIO_... Add N * K32_GPIO_DEBOUNCE_MS to an input's mode to accept only levels that last N ms, up to 1,000. That gives K32_ERR_BUSY beyond 20 pins, or 8 without PSRAM, and K32_ERR_INVAL on upstream Kube32."}
  esp32_gpio_write: {type: i(ii), group: device, grant: gpio, params: "pin:i level:i",
    doc: "Sets an output."}
  esp32_gpio_read: {type: i(i), group: device, grant: gpio, params: "pin:i",
    doc: "Level of a pin. A debounced input records its changes by interrupt, and each call returns the next one. After 3 s without catching up, it skips to the current level."}
  esp32_adc_read: {type: i(i), group: device, grant: adc, params: "channel:i",
    doc: "Reads a 12-bit ADC sample."}
  esp32_i2c_write: {type: i(iiii), waits: true, group: device, grant: i2c, params: "bus:i address:u data:b len:u",
    doc: "Writes to an I2C device. An empty write probes the address."}
  esp32_i2c_read: {type: i(iiii), waits: true, group: device, grant: i2c, params: "bus:i address:u buf:o len:u",
    doc: "Reads from an I2C device."}
  esp32_uart_write: {type: i(iii), waits: true, group: device, grant: uart, params: "port:i data:b len:u",
    doc: "Sends bytes."}
  esp32_uart_read: {type: i(iii), waits: true, group: device, grant: uart, params: "port:i buf:o len:u",
    doc: "Reads the bytes received within 50 ms."}
  esp32_rmt_send: {type: i(ii), waits: true, group: device, grant: rmt-tx, params: "durations:b count:u",
    doc: "Sends pulses, in microseconds."}
  esp32_rmt_receive: {type: i(ii), group: device, grant: rmt-rx, params: "out:o cap:u",
    doc: "Pulses that were received, in microseconds."}
  k32_i2c_transfer: {type: i(iiiiii), extension: true, waits: true, group: device, grant: i2c, params: "bus:i address:u data:b len:u out:o out_len:u",
    doc: "Writes to an I2C device, then reads after a repeated start. Returns out_len. Like the other I2C transfers, it gives K32_ERR_INVAL beyond 16,384 bytes in all, or 1 s at the bus's speed (K32_ERR_TIMEOUT up to 2,048 bytes each way)."}
  k32_i2c_setup: {type: i(iiii), extension: true, waits: true, group: device, grant: i2c, params: "bus:i sda:i scl:i hz:u",
    doc: "Connects the bus to its own pins or to granted GPIOs, until the container ends. K32_PIN_DEPLOYED, and an hz of 0, select what the pod was deployed with. Returns the speed, or 0 without pins (K32_PIN_NONE). A shared bus does not change: other pins or a lower speed give K32_ERR_BUSY."}
  k32_uart_setup: {type: i(iiiiiii), extension: true, group: device, grant: uart, params: "port:i tx:i rx:i baud:u format:u direction:i buffer_bytes:u",
    doc: "As k32_i2c_setup, for a UART. The format is a sum of K32_UART_... flags. The direction pin is high while the port sends, for RS-485. The receive buffer is at least the deployed one. A change discards received bytes."}
  k32_uart_receive: {type: i(iiii), extension: true, waits: true, group: device, grant: uart, params: "port:i buf:o len:u timeout_ms:u",
    doc: "Reads the waiting bytes, after waiting up to timeout_ms (0 to 1,000) for the first. With a len of 0, it returns their number and leaves them."}
  k32_bus_release: {type: i(i), extension: true, waits: true, group: device, grant: gpio, params: "pin:i",
    doc: "Disconnects the pod's I2C bus or UART that uses this pin, so that its pins are GPIOs. Transfers give K32_ERR_BADF until it is set up again."}
  k32_pwm_set: {type: i(iii), extension: true, group: device, grant: gpio, params: "pin:i hz:u duty:u",
    doc: "Outputs PWM at 10 to 100,000 Hz; duty is 0 to 65,535. esp32_gpio_set_mode ends it."}
  k32_gpio_save: {type: i(ii), extension: true, group: device, grant: gpio, params: "pin:i value:i",
    doc: "Stores a number from 0 with an output pin, in the node's flash. A board writes 20 changes at once, and then the latest every 5 s."}
  k32_gpio_load: {type: i(i), extension: true, group: device, grant: gpio, params: "pin:i",
    doc: "The number that this pod, or another pod of its controller, last saved with the pin on this node. K32_ERR_NOENT if there is none."}
  k32_key_event: {type: i(), extension: true, group: device, grant: keyboard,
    doc: "The next key press: ASCII or K32_KEY_... in the low byte, and a K32_MOD_... bit for each held modifier. K32_ERR_AGAIN if there is none."}
  k32_adc_millivolts: {type: i(i), extension: true, group: device, grant: adc, params: "channel:i",
    doc: "Reads a sample in millivolts, with the chip's calibration. The range ends at about 3,100."}
  k32_onewire_transfer: {type: i(iiiiii), extension: true, waits: true, group: device, grant: gpio, params: "pin:i flags:u data:b len:u out:o out_len:u",
    doc: "Writes, then reads, up to 64 bytes each on a 1-Wire bus. K32_ONEWIRE_RESET sends a reset first, and gives K32_ERR_NODEV if no part answers. With K32_ONEWIRE_BITS the lengths count bits. Returns out_len, or len if that is 0."}
  k32_pulse_count: {type: i(iiii), extension: true, group: device, grant: gpio, params: "pin:i level:u min_us:u times:o",
    doc: "Returns the number of pulses of a level (0 or 1) on an input since the first call, modulo 2^31. Pulses and gaps under min_us are ignored. Stores three 64-bit microsecond times: the starts of the last pulse and of the one before it (or 0), and now. esp32_gpio_set_mode or other arguments reset it. K32_ERR_BUSY beyond 4 pins; K32_ERR_IO if pulses were missed because of over 5,000 edges in 100 ms."}
  k32_pulse_capture: {type: i(iiiiii), extension: true, waits: true, group: device, grant: gpio, params: "pin:i start_us:u idle_us:u timeout_ms:u out:o cap:u",
    doc: "Pulls a pin low for start_us, if that is not 0, and records the times between its edges until none comes for idle_us. Stores up to cap 16-bit microsecond values, the start pulse first, and returns their count."}
  k32_gpio_timeout: {type: i(iii), extension: true, group: device, grant: gpio, params: "pin:i level:i ms:u",
    doc: "Has the node set an output to a level, and end its PWM, at most 0.1 s after ms have passed. This also happens if the pod or the node hangs. A further call replaces it, and an ms of 0 cancels it. The longest time is 24 days."}
  k32_spi_open: {type: i(iiiii), extension: true, group: device, grant: spi, params: "sck:i mosi:i miso:i hz:u mode:u",
    doc: "Makes granted pins an SPI bus, or changes its settings. mosi and miso may be -1. hz is an upper limit, from 1,000. mode is 0 to 3 (K32_SPI_CPOL, K32_SPI_CPHA), plus K32_SPI_LSB_FIRST. Chip selects are ordinary outputs."}
  k32_spi_transfer: {type: i(iiiiii), extension: true, waits: true, group: device, grant: spi, params: "sck:i data:b len:u out:o out_len:u fill:u",
    doc: "Sends and receives at once on the bus with this clock pin, and returns the larger of len and out_len. It sends the byte fill after the data. out may equal data, but must not overlap it otherwise. K32_ERR_BADF before k32_spi_open."}
  k32_strip_write: {type: i(iiii), extension: true, waits: true, group: device, grant: strip, params: "pin:i data:b len:u flags:u",
    doc: "Sends whole pixels, up to 4,096 bytes, to a WS2812 or SK6812 strip, and returns len. A pixel is green, red and blue, unless the flags have K32_STRIP_RED_FIRST or K32_STRIP_RGBW. K32_STRIP_SLOW sends at 400 kHz."}
  k32_edges_watch: {type: i(iii), extension: true, group: device, grant: edges, params: "pin:i edges:u capacity:u",
    doc: "Records K32_EDGE_RISING, K32_EDGE_FALLING or both of an input; 0 or esp32_gpio_set_mode ends that. The first call creates the container's queue with a capacity of up to 2,048 edges, or the node's default for 0. K32_ERR_BUSY beyond 16 pins."}
  k32_edges_read: {type: i(iii), extension: true, waits: true, group: device, grant: edges, params: "out:o cap:u timeout_ms:u",
    doc: "Takes the oldest edges and returns their count, or 0 after timeout_ms, at most 1,000. Each has 12 bytes: the low 32 bits of esp32_get_time_us, the pin, and a bit for the level of each of the pod's GPIOs, lowest first. K32_ERR_IO marks where a full queue lost edges."}
  k32_shift_in: {type: i(iiii), extension: true, group: device, grant: gpio, params: "clock:i data:i bits:u when_low:u",
    doc: "Sends 1 to 31 high pulses of 1 µs on the output clock, and reads the input data after each. Returns these bits, the first as the highest. No interrupt can stretch a pulse. With when_low, it sends nothing and gives K32_ERR_AGAIN while data is high."}
  k32_fs_stat: {type: i(iii), extension: true, group: files, params: "path:s path_len:u size:w",
    doc: "Returns K32_FS_FILE or K32_FS_DIRECTORY, and stores the size of a file, or 0."}
  k32_fs_rename: {type: i(iiii), extension: true, group: files, params: "path:s path_len:u target:s target_len:u",
    doc: "Renames a file or a directory within its volume, and replaces a file or an empty directory at the target. It needs no space for the data. Descriptors follow the file."}
  k32_fs_mkdir: {type: i(ii), extension: true, group: files, params: "path:s path_len:u",
    doc: "Creates a directory, whose parent must exist."}
  k32_fs_unlink: {type: i(ii), extension: true, group: files, params: "path:s path_len:u",
    doc: "Removes an empty directory, or a file even if it is open. Its descriptors then give K32_ERR_NOENT until they are closed."}
  k32_fs_list_after: {type: i(iiiiii), extension: true, group: files, params: "dir:s dir_len:u after:s after_len:u out:c cap:u",
    doc: "Stores the next names of a directory that sort after the given one, each with a NUL, and returns their bytes, or 0 at the end. Directory names end with /. K32_ERR_TOOBIG if the next name does not fit."}
  k32_fs_space: {type: i(iii), extension: true, group: files, params: "path:s path_len:u out:o",
    doc: "Stores two 64-bit byte counts: the capacity of the path's volume, and its free space."}
  k32_net_connect: {type: i(iiiii), extension: true, group: sockets, grant: sockets, params: "id:u host:s host_len:u port:u flags:u",
    doc: "Begins a TCP connection, or with K32_NET_UDP an exchange with one peer, under an id that the pod chooses. k32_net_status gives the outcome."}
  k32_net_accept: {type: i(iiiii), extension: true, group: sockets, grant: sockets, params: "id:u port:u flags:u peer:o cap:u",
    doc: "Takes a connection, or with K32_NET_UDP a new peer, from a declared port, or gives K32_ERR_AGAIN. Stores the peer's IPv4 address and port as 6 bytes in network order, unless cap is 0. K32_NET_TLS_* reads TLS reports."}
  k32_net_send: {type: i(iii), extension: true, group: sockets, grant: sockets, params: "id:u data:b len:u",
    doc: "Returns how many bytes the node took, or K32_ERR_AGAIN. A datagram has up to 1,024 bytes, and is sent whole."}
  k32_net_recv: {type: i(iii), extension: true, group: sockets, grant: sockets, params: "id:u out:o cap:u",
    doc: "Returns how many bytes it stored, 0 at the end of a stream, or K32_ERR_AGAIN. The part of a datagram beyond cap is dropped."}
  k32_net_status: {type: i(ii), extension: true, group: sockets, grant: sockets, params: "id:u port:u",
    doc: "Returns the bits K32_NET_READABLE and K32_NET_WRITABLE, or the socket's error. An id of 0 asks whether a peer waits at the port, to which K32_NET_UDP is added for UDP. With another id, port is 0, K32_NET_READABLE if the pod waits for a reply, or K32_NET_STREAM if no migration should ever wait for this socket."}
  k32_net_tls: {type: i(iiiiii), extension: true, group: sockets, grant: sockets, params: "id:u name:s name_len:u roots:b roots_len:u flags:u",
    doc: "Starts TLS as a client on an outgoing TCP connection. K32_NET_VERIFY checks the server's name and certificate against the roots, in PEM or DER, or without any against the public ones and the cluster's. In the SDKs, k32_net_tls adds that flag unless it gets K32_NET_UNVERIFIED."}
  k32_net_close: {type: i(i), extension: true, group: sockets, grant: sockets, params: "id:u",
    doc: "Frees the id. The node still sends the data that it has taken."}
  k32_idle_until: {type: v(i), extension: true, group: node, params: "time_ms:u",
    doc: "Skips the ticks before a time, given as the low 32 bits of k32_time_ms. The next call into the pod, or a change of its surroundings, ends that."}
  k32_pod_serial: {type: i(ii), extension: true, group: call, grant: call, params: "name:s name_len:u",
    doc: "Returns a number that changes with each call into a pod of this namespace, except for a GET whose handler calls k32_idle_until. It is 0 unless that pod is on this node, takes requests and is between two calls."}
  k32_interlock: {type: i(iii), extension: true, group: events, grant: ipc, params: "name:s name_len:u operation:u",
    doc: "K32_INTERLOCK_CLAIM gives an output the node's next claim number, and K32_INTERLOCK_RELEASE gives it 0. These and K32_INTERLOCK_READ return the number. K32_ERR_NOENT if no running container of the namespace has set it."}
  k32_http_open: {type: i(iiiiiiiiiiii), extension: true, group: call, grant: call, params: "id:u method:s method_len:u url:s url_len:u headers:s headers_len:u roots:b roots_len:u body_bytes:i timeout_ms:u flags:u",
    doc: "Begins a call that does not block, under an id that the pod chooses. body_bytes is -1 for a body of unknown length. timeout_ms limits each wait for the server."}
  k32_http_send: {type: i(iii), extension: true, group: call, params: "id:u data:b len:u",
    doc: "Passes a part of the request's body. Returns how many bytes the node took, or K32_ERR_AGAIN. A length of 0 ends a body of unknown length."}
  k32_http_recv: {type: i(iiii), extension: true, group: call, params: "id:u out:o cap:u flags:u",
    doc: "Reads the response: its status line, its headers, an empty line, and its body without chunk marks. Returns the count, 0 at the end, K32_ERR_AGAIN or the call's error."}
  k32_http_wait: {type: v(ii), waits: true, extension: true, group: call, params: "id:u timeout_ms:u",
    doc: "After K32_ERR_AGAIN, blocks until the call may have advanced, for at most timeout_ms and at most 60 s."}
  k32_http_close: {type: v(i), extension: true, group: call, params: "id:u",
    doc: "Frees the id, and abandons the call if it has not ended."}
  k32_camera_capture_tensor: {type: i(iiii), since: "0.10", group: device, grant: camera, params: "out:o width:u height:u flags:u",
    doc: "Captures a picture as a tensor of 8-bit values."}
  k32_qr_scan: {type: i(iii), since: "0.10", group: device, grant: qr-scanner, params: "out:c cap:u timeout_ms:u",
    doc: "Reads the text of the next QR code that the camera sees. Returns its length."}
