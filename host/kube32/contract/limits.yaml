# Every number that board and simulator share. The unit is in the name: bytes, ms, s, or a plain count. 0 means "none" where the
# note says so. After a change here run `make format`: it tells editors and mypy (limits.pyi).
# laptop is what kube32-sim uses: as much as people need on a laptop. sim has the numbers of a large board; it stands in for
# boards where both must behave alike. A limit that says nothing of laptop has sim's number there.
profiles: [laptop, sim, board-psram, board]

# The same on every node: what an object may say, and what nodes expect of each other. Python reads CONSTANTS.name anywhere.
constants:
  # --- Virtual time in tests ---
  virtual_start_step_ms:      {value: 1000, note: "in virtual time, a container starts or resumes at the next multiple of this"}
  virtual_busy_reads:         {value: 200, note: "in virtual time, a pod that reads the clock this often without waiting sleeps for 1 ms"}
  virtual_busy_wait_ms:       {value: 2000, note: "in virtual time, a busy wait that lasts longer fails the test"}
  virtual_stuck_cpu_ms:       {value: 10000, note: "in virtual time, a pod that uses this much of the computer's CPU time without waiting fails the test"}
  virtual_stuck_calls:        {value: 100000, note: "in virtual time, so many calls of pods at one instant fail the test"}
  virtual_log_bytes:          {value: 1024, note: "in virtual time, a test reads the logs each time that a node's pods have written this much"}

  # --- Clocks and certificates ---
  board_silence_ms:           {value: 60000, note: "a board whose control plane has not answered for this long restarts its network driver, and finally itself if the network stays down"}
  board_driver_restarts:      {value: 5, note: "restarts of the driver before that of the board"}
  board_recheck_ms:           {value: 600000, note: "between restarts of the driver while the network works and only the control plane is away"}
  board_connect_ms:           {value: 25000, note: "timeout for connecting to a network, and for DHCP; Improv clients wait 30 s"}
  board_crashes:              {value: 3, note: "crashes in a row after which a board starts without pods, so that it can be reached"}
  board_settled_ms:           {value: 60000, note: "a board that has run for this long did not crash at its start"}
  board_safe_ms:              {value: 600000, note: "a board that started without pods starts anew after this"}
  board_stuck_ms:             {value: 60000, note: "a board whose node does nothing for this long starts anew"}
  board_confirm_ms:           {value: 30000, note: "new firmware stays once its node has been Ready for this long"}
  board_trial_ms:             {value: 300000, note: "new firmware that has not come to that by then is given up for the old"}
  board_trial_hung_ms:        {value: 30000, note: "and this much later its process is ended, if it has not given itself up"}
  revisions_per_s:            {value: 100000, note: "after a restart, resourceVersion is at least this times the seconds since wall_clock_min_s"}
  warning_pods:               {value: 8, note: "pods that one warning names"}
  wall_clock_min_s:           {value: 1577836800, note: "a wall clock before this (2020-01-01) counts as unset"}
  certificate_not_before_s:   {value: 0, note: "Unix time; far back, so that an unset clock verifies"}
  certificate_not_after_s:    {value: 253402300799, note: "Unix time; RFC 5280's 99991231235959Z, no expiry"}
  node_name_chars:            {value: 52, note: "length of a node's name: system:node:<name> is a common name of X.509, 64 at most"}
  user_name_chars:            {value: 64, note: "length of a user's and a group's name: a common name of X.509"}
  # --- What Kubernetes sets where an object says nothing, and what it takes ---
  pod_termination_grace_s:    {value: 30, note: "terminationGracePeriodSeconds when not set"}
  pod_not_ready_toleration_s: {value: 300, note: "default tolerationSeconds of not-ready and unreachable"}
  deployment_history:         {value: 10, note: "old templates of a Deployment that are kept when revisionHistoryLimit is not set"}
  deployment_progress_s:      {value: 600, note: "progressDeadlineSeconds when not set"}
  job_backoff_limit:          {value: 6, note: "backoffLimit when not set"}
  token_seconds:              {value: 3600, note: "life of a ServiceAccount's token without expirationSeconds"}
  token_min_seconds:          {value: 600, note: "least expirationSeconds"}
  token_max_seconds:          {value: 4294967296, note: "most expirationSeconds"}
  annotations_bytes:          {value: 262144, note: "all annotations of one object together; more is 422"}
  field_manager_bytes:        {value: 128, note: "name of a field manager"}
  managed_update_managers:    {value: 10, note: "Update entries of managedFields; older ones become ancient-changes"}
  node_port_min:              {value: 30000, note: "first port that a Service of type NodePort may have"}
  node_port_max:              {value: 32767, note: "last of them"}
  dhcp_client_port:           {value: 68, note: "UDP port that a node keeps for DHCP"}
  mdns_port:                  {value: 5353, note: "UDP port that a node keeps for mDNS"}
  # --- What an annotation or a parameter may say ---
  pod_tick_default_ms:        {value: 1000, note: "kube32.io/tick-interval when not set"}
  pod_tick_min_ms:            {value: 10, note: "least tick interval"}
  pod_freeze_timeout_ms:      {value: 10000, note: "default time that a freeze waits for the current call"}
  pod_call_wait_ms:           {value: 60000, note: "time that a migration or a checkpoint waits for a pod's outbound call"}
  pod_slow_call_ms:           {value: 1000, note: "a pod that is about to freeze serves again while an outbound call is older than this"}
  pod_first_reply_ms:         {value: 10000, note: "after the first reply on a socket has begun, a freeze waits this long for a pod that asks for more"}
  pod_reply_rest_ms:          {value: 500, note: "the same for each later reply"}
  pod_freeze_look_ms:         {value: 250, note: "between a pending freeze's checks whether such a wait has expired"}
  pod_save_request_ms:        {value: 1000, note: "a checkpoint that leaves the pod running waits for a socket's request until that is this old"}
  pod_failed_calls:           {value: 10, note: "failed HTTP calls of one handler, after which its waits use up its execution budget"}
  pod_response_stall_ms:      {value: 5000, note: "a write of a pod's response that waits this long for its client ends the response"}
  pod_freeze_timeout_min_ms:  {value: 1, note: "least timeoutMs"}
  pod_freeze_timeout_max_ms:  {value: 60000, note: "largest timeoutMs"}
  checkpoint_interval_min_ms: {value: 10000, note: "least kube32.io/checkpoint-interval"}
  # --- What the nodes of a cluster expect of each other ---
  watch_bookmark_ms:          {value: 30000, note: "between bookmarks with allowWatchBookmarks=true"}
  watch_retry_after_s:        {value: 1, note: "Retry-After of the 429 at the stream cap"}
  pod_retry_after_s:          {value: 1, note: "Retry-After of a frozen pod's 503"}
  node_lost_ms:               {value: 20000, note: "time without a renewal until the control plane declares a node lost; longer than the time to fence"}
  tls_record_bytes:           {value: 2048, note: "content of a TLS record to or from a board without PSRAM"}
  tls_handshake_bytes:        {value: 16384, note: "heap that one handshake takes at its peak on such a board"}
  tls_session_bytes:          {value: 40960, note: "free heap that a control plane needs for a TLS connection to a server outside the cluster"}
  tls_ca_heap_factor:         {value: 3, note: "bytes of heap that it needs in addition for each byte of the trusted CA certificates"}
  tls_idle_connections:       {value: 2, note: "idle connections that are kept to such a board, and by it"}
  tls_untrusted_burst:        {value: 3, note: "connections that such a board accepts at once from other addresses than its control plane's"}
  tls_untrusted_interval_ms:  {value: 3000, note: "and then one in this time"}
  pod_held_look_ms:           {value: 5000, note: "a kubelet looks this often whether a pod that it holds for a Checkpoint is still to be held"}
  state_bytes_per_s:          {value: 40, note: "average rate at which one workload may write saved state (-11 if exceeded)"}
  state_burst_bytes:          {value: 16384, note: "saved state that one workload may write at once"}
  state_overhead_bytes:       {value: 160, note: "counted for each write of saved state, in addition to its length"}
  pod_place_kept_ms:          {value: 5000, note: "waiting pods leave a node's free place to the replacement of a driver or rules pod for at most this long"}
  state_collect_ms:           {value: 30000, note: "between a node's checks for saved state whose workload was deleted"}
  state_orphan_ms:            {value: 86400000, note: "a node keeps the saved state of a deleted workload this long, for a new workload of the same name"}
  state_stop_bytes:           {value: 4096, note: "saved state that k32_stop may write beyond the write limit"}
  state_retry_ms:             {value: 3000, note: "a new pod waits this long after a refused write of its workload has become possible"}
  pod_publish_stall_ms:       {value: 1000, note: "if the control plane has not taken an event in this time, a full queue drops its oldest event, so that local subscribers still get new ones"}
  event_stream_annotation_bytes: {value: 1024, note: "the annotation kube32.io/event-stream of one Ingress or Service"}
  event_stream_name_bytes:    {value: 32, note: "name of a Server-Sent Event; a longer one is left out"}
  viewer_heartbeat_ms:        {value: 15000, note: "longest time between the comments of an event stream, and between a node's announcements of its viewers"}
  viewer_announce_ms:         {value: 2000, note: "a node waits this long for the control plane to take an announcement"}
  viewer_lease_ms:            {value: 40000, note: "the control plane sends streamed topics to a node for this long after its announcement"}
  viewer_backlog_bytes:       {value: 32768, note: "a viewer that is further behind than this, beyond TCP's buffers, is dropped"}
  viewer_stall_ms:            {value: 10000, note: "a viewer that takes nothing for this long is dropped"}
  pod_publish_names_bytes:    {value: 512, note: "of the list of local subscribers that a node sends to the control plane with an event"}
  node_offline_start_ms:      {value: 10000, note: "a worker that has not joined this long after its start runs the pods that need no control plane"}
  node_leave_ms:              {value: 20000, note: "a worker that is stopped waits so long at most for its pods to leave"}
  save_room_ms:               {value: 60000, note: "a node that stops waits so long for somebody to make room on a full disk: without it its pods lose their state"}
  pod_saved_overhead_bytes:   {value: 16384, note: "flash that a container saved for a reboot takes beside its memory, configuration and files"}
  module_constants_address:   {value: 4294901760, note: "lowest address of a constant segment, which lies in the last page of the address space"}
  board_node_heap_bytes:      {value: 126976, note: "heap that a board without PSRAM keeps beside its pod budget: the node, the interpreter's stack, logs and the reserve"}
  board_config_bytes:         {value: 4096, note: "JSON of a Secret or ConfigMap that such a board loads even when it is full; a larger one gets a warning"}
  board_empty_dir_bytes:      {value: 4096, note: "emptyDir files that such a board holds even when it is full; more get a warning on a simulated board"}
  board_min_pod_bytes:        {value: 81920, note: "smallest pod budget of such a board"}
  flash_storage_partition_bytes: {value: 393216, note: "what a board without a card slot uses of its storage partition"}
  flash_storage_bytes:        {value: 188416, note: "files on a board without a card slot, for all its PVCs together (ENOSPC if exceeded)"}
  flash_storage_block_bytes:  {value: 512, note: "unit in which those files are stored"}
  # --- The control plane on a board; cluster_large_* apply from cluster_large_psram_bytes on ---
  api_json_depth:             {value: 32, note: "nesting levels of a request body"}
  api_json_values:            {value: 4096, note: "JSON values in a request body or an object"}
  cluster_nodes:              {value: 5, note: "nodes, including the control plane"}
  cluster_pods:               {value: 32, note: "pods"}
  cluster_own_pods:           {value: 20, note: "pods on the control plane's own node"}
  cluster_own_memory_bytes:   {value: 285696, note: "floor of that node's pod budget, which shrinks as the cluster grows: four pods of 64 KiB"}
  cluster_own_memory_start_bytes: {value: 1054720, note: "that budget after a boot: 1 MiB and the overhead of one pod"}
  cluster_own_memory_max_bytes: {value: 1316864, note: "largest floor that the console setting BUDGET gives that node: one pod of 1,280 KiB"}
  cluster_own_memory_safe_bytes: {value: 524288, note: "with a floor above this, the control plane always keeps cluster_client_heap_bytes free"}
  cluster_free_heap_bytes:    {value: 262144, note: "while less of the heap is free, that budget gives up what no pod needs"}
  cluster_client_heap_bytes:  {value: 114688, note: "heap that new objects leave for watches and kubectl, beside the reserve, while pods hold more than the floor"}
  cluster_objects:            {value: 500, note: "stored objects, without Events and Leases"}
  cluster_events:             {value: 100, note: "Events; the oldest are dropped first"}
  cluster_volatile_bytes:     {value: 98304, note: "total size of Events and Leases"}
  cluster_request_bytes:      {value: 163840, note: "request bodies in memory at one time (503 if exceeded)"}
  cluster_diagnostic_bytes:   {value: 6144, note: "validation errors or warnings in one answer; further ones are only counted"}
  cluster_module_bytes:       {value: 1572864, note: "total size of modules"}
  cluster_computed_bytes:     {value: 98304, note: "total size of Endpoints, EndpointSlices and ReplicaSets; grows in proportion to the pod limit"}
  cluster_node_ports:         {value: 4, note: "NodePorts"}
  cluster_watches:            {value: 16, note: "concurrent user watches and log streams"}
  cluster_watch_events:       {value: 128, note: "events retained for resuming a watch"}
  cluster_watch_bytes:        {value: 98304, note: "memory for retained watch events"}
  cluster_node_connections:   {value: 12, note: "API connections reserved for nodes"}
  cluster_user_connections:   {value: 20, note: "API connections of users"}
  cluster_kubelet_connections: {value: 8, note: "connections from the control plane to kubelets"}
  cluster_proxy_requests:     {value: 4, note: "concurrent requests that the API server forwards to pods"}
  cluster_large_psram_bytes:  {value: 6291456, note: "PSRAM from which the larger limits apply"}
  cluster_large_pods:         {value: 64, note: "pods"}
  cluster_large_own_pods:     {value: 20, note: "pods on the control plane's own node"}
  cluster_large_objects:      {value: 900, note: "stored objects, without Events and Leases"}
  cluster_large_events:       {value: 200, note: "Events"}
  cluster_large_volatile_bytes: {value: 262144, note: "total size of Events and Leases"}
  cluster_large_request_bytes: {value: 524288, note: "request bodies in memory at one time"}
  cluster_large_snapshot_pool_bytes: {value: 2097152, note: "total size of Checkpoint data"}
  # --- Exit codes ---
  pod_exit_trap:              {value: 134, note: "exit code of a container whose call trapped, unless one of the next three fits"}
  board_outside_calls:        {value: 3, note: "calls to outside hosts that a board makes at once for its own pods; streams never get the last"}
  board_relayed_calls:        {value: 2, note: "those that a control plane on a board makes for other boards"}
  pod_call_header_bytes:      {value: 32768, note: "one response header from an outside host"}
  pod_call_header_count:      {value: 256, note: "response headers from an outside host"}
  pod_exit_arithmetic:        {value: 136, note: "exit code after a division by zero, an overflow or a bad conversion"}
  pod_exit_memory:            {value: 139, note: "exit code after an access out of bounds, a wrong indirect call or too deep a stack"}
  pod_exit_budget:            {value: 152, note: "exit code after a call that used up kube32.io/execution-budget"}
  pod_exit_killed:            {value: 137, note: "exit code of a container that was interrupted, ran out of memory or was lost with its node"}
  pod_exit_start:             {value: 128, note: "exit code of a container that said that it cannot start"}
  pod_exit_restore:           {value: 128, note: "exit code of a container whose restore failed"}

# What one node has room or patience for: one number for all profiles, or a map by profile. Code is given its node's limits.
limits:
  # --- store and watches ---
  store_value_bytes:          {value: {laptop: 1572864, others: 65536}, note: "object size (413 if exceeded)"}
  watch_ring_events:          {value: {laptop: 100000, others: 32}, note: "events retained for resuming a watch"}
  watch_ring_bytes:           {value: {laptop: 16777216, others: 32768}, note: "memory for retained watch events; a larger single event is not retained"}
  memory_reserve_bytes:       {value: {laptop: 1048576, sim: 65536, board-psram: 65536, board: 24576}, note: "heap that stays free for requests in progress; new objects and files are refused when less would be left"}
  node_watch_streams:         {value: {laptop: 1000, sim: 16, board-psram: 8, board: 4}, note: "concurrent watch streams of nodes: users cannot take their places"}
  watch_streams:              {value: {laptop: 4096, sim: 16, board-psram: 8, board: 4}, note: "concurrent user watches and log streams"}
  watch_stream_buffer_events: {value: {laptop: 1024, others: 16}, note: "events pending for one stream before it is closed as too slow"}
  watch_timeout_ms:           {value: 1800000, note: "a watch without timeoutSeconds ends after this"}
  stream_write_stall_ms:      {value: 20000, note: "a peer that takes nothing for this long loses its stream"}
  journal_bytes:              {value: {laptop: 67108864, sim: 4194304, others: 1048576}, note: "size of a new journal; an existing journal keeps its size and capacity"}
  journal_live_bytes:         {value: {laptop: 33554432, sim: 1945600, others: 491520}, note: "total size of stored objects (StorageFull if exceeded)"}
  journal_update_reserve_bytes: {value: {laptop: 4194304, sim: 65536, others: 32768}, note: "beyond the live capacity, for status, small updates and what is being deleted"}
  journal_update_growth_bytes: {value: 1024, note: "a user's update that grows by more than this finds no room in the reserve"}
  journal_revision_block:     {value: 10000, note: "revisions reserved by one RevisionMark"}
  journal_controller_flush_ms: {value: 1000, note: "controller writes are flushed within this"}
  journal_heartbeat_flush_ms: {value: 600000, note: "heartbeats are flushed at most this often"}

  console_line_bytes:         {value: 256, note: "a line on the serial console; longer is refused"}
  console_clients:            {value: {sim: 4, board-psram: 1, board: 1}, note: "terminals on the console at one time"}
  console_write_ms:           {value: 5000, note: "a terminal that takes no answer for this long is let go"}

  # --- API server ---
  api_body_bytes:             {value: {sim: 3145728, board-psram: 131072, board: 98304}, note: "JSON request body; larger is 413"}
  api_yaml_bytes:             {value: 131072, note: "YAML body that is not JSON, also of an apply patch: it takes longer to read"}
  api_header_bytes:           {value: {sim: 32768, board-psram: 8192, board: 4096}, note: "all headers of one request"}
  api_url_bytes:              {value: {sim: 8192, board-psram: 2048, board: 1024}, note: "request target"}
  api_read_stall_ms:          {value: 30000, note: "a request whose headers or body stop coming for this long is closed"}
  api_linger_ms:              {value: 2000, note: "how long the rest of a body that was not wanted is read, so that its sender sees the answer"}
  api_connections:            {value: {laptop: 10000, sim: 512, board-psram: 16, board: 6}, note: "open connections to the API server"}
  api_header_count:           {value: 100, note: "headers of one request"}
  api_handshake_ms:           {value: 10000, note: "a TLS handshake that takes longer is given up"}
  tls_full_records:           {value: {board: 0, others: 1}, note: "0: the node accepts only TLS records of tls_record_bytes, and runs one handshake at a time"}
  api_keepalive_idle_s:       {value: 20, note: "TCP keep-alive: silence before the first probe; idle + probes * interval is less than 60 s"}
  api_keepalive_interval_s:   {value: 10, note: "TCP keep-alive: between probes"}
  api_keepalive_probes:       {value: 3, note: "TCP keep-alive: unanswered probes before a peer is dead"}
  api_write_chunk_bytes:      {value: {sim: 65536, board-psram: 4096, board: 1024}, note: "an answer is handed to the socket in pieces of this size"}
  api_compress_bytes:         {value: 131072, note: "answers to a GET of at least this many bytes are compressed, where the profile does so"}
  port_forwards:              {value: {laptop: 256, sim: 16, board-psram: 0, board: 0}, note: "clients that forward ports at one time; more get 429"}
  port_forward_connections:   {value: {laptop: 256, others: 64}, note: "open connections of one client that forwards ports"}
  metrics_window_ms:          {value: 10000, note: "a node is asked for what it uses at most once in this"}
  api_stop_ms:                {value: 2000, note: "a stopping server waits this long for requests in progress"}
  custom_object_bytes:        {value: {laptop: 3145728, others: 131072}, note: "an object of a custom kind before it is pruned, and with its defaults; larger is 413"}
  custom_validation_steps:    {value: {laptop: 400000, others: 200000}, note: "values that are checked for one object of a custom kind; what needs more is 422"}
  custom_faults_shown:        {value: 100, note: "faults that one answer about an object of a custom kind names"}
  custom_schema_depth:        {value: 64, note: "levels of the schema of a custom kind"}
  custom_converted_objects:   {value: 5000, note: "objects of a custom kind whose conversion to a version is remembered"}
  custom_columns:             {value: 64, note: "printer columns of one version of a custom kind"}
  custom_pattern_states:      {value: 20000, note: "states of all patterns of a version's schema together"}
  snapshot_pool_bytes:        {value: {laptop: 268435456, sim: 16777216, board-psram: 262144, board: 262144}, note: "total size of Checkpoint data"}
  snapshot_read_stall_ms:     {value: 30000, note: "a reader of a snapshot that stalls for this long loses the connection"}
  module_bytes:               {value: {sim: 16777216, board-psram: 1048576, board: 262144}, note: "module size (413 if exceeded)"}
  module_cache_files:         {value: 256, note: "compiled modules kept on disk by a node that compiles"}
  module_items:               {value: 65536, note: "entries of one section of a module, and entries of all its element segments"}
  module_locals:              {value: 50000, note: "parameters and locals of one function: what wasmtime takes"}
  module_params:              {value: 1000, note: "parameters, and results, of one function: what wasmtime takes"}
  module_function_bytes:      {value: 7654321, note: "body of one function: what wasmtime takes"}
  module_name_bytes:          {value: 4096, note: "one name in a module"}
  event_ttl_ms:               {value: 3600000, note: "Events are deleted this long after they were last seen"}
  event_objects:              {value: {laptop: 10000, sim: 1000, board-psram: 200, board: 64}, note: "Events retained; the oldest are dropped first"}
  join_token_bytes:           {value: 32, note: "random bytes of a bearer or join token"}
  join_body_bytes:            {value: {sim: 32768, board-psram: 8192, board: 6144}, note: "body of a join; larger is 413"}
  join_addresses:             {value: 16, note: "addresses one node may join with"}
  join_nodes:                 {value: {sim: 1000, board-psram: 32, board: 8}, note: "nodes whose credentials are kept"}
  users:                      {value: {sim: 1000, board-psram: 32, board: 8}, note: "users with stored credentials"}
  user_groups:                {value: {sim: 16, board-psram: 8, board: 4}, note: "groups of one user"}
  rbac_users:                 {value: {sim: 512, board-psram: 32, board: 8}, note: "users whose rules are remembered"}
  rbac_rule_parts:            {value: 2000, note: "parts (one verb, group, resource and name) that are compared when a role is written or given"}
  token_bytes:                {value: {sim: 8192, board-psram: 2048, board: 1024}, note: "a longer bearer token is not looked at"}
  tokens_verified:            {value: {sim: 1024, board-psram: 16, board: 4}, note: "ServiceAccount tokens whose signature is remembered as good"}
  impersonation_values:       {value: 64, note: "groups and extra values that one request may impersonate"}
  kubelet_connect_ms:         {value: 5000, note: "TCP and TLS to a kubelet"}
  kubelet_answer_ms:          {value: 130000, note: "a kubelet that sends nothing for this long has failed; more than a queued call and a freeze together"}
  proxy_hold_ms:              {value: 15000, note: "longest hold of a request for a frozen or migrating pod"}
  proxy_generation_step:      {value: 16777216, note: "a new sender of requests starts this far above the last generation that the receiver has seen"}
  proxy_hold_retry_ms:        {value: 100, note: "between two looks at a pod that is waited for"}
  proxy_held_requests:        {value: {laptop: 2048, sim: 256, board-psram: 8, board: 4}, note: "held requests per Service (503 if exceeded)"}
  proxy_held_bytes:           {value: {laptop: 67108864, sim: 8388608, board-psram: 65536, board: 16384}, note: "bodies of the requests that wait for the pods of one Service; more get 503"}
  proxy_held_requests_in_all: {value: {laptop: 4096, sim: 512, board-psram: 8, board: 4}, note: "held requests per server, for all Services (503 if exceeded)"}
  proxy_held_bytes_in_all:    {value: {laptop: 134217728, sim: 16777216, board-psram: 65536, board: 16384}, note: "bodies of the requests that wait for pods at one server; more get 503"}
  node_port_retry_ms:         {value: 5000, note: "a NodePort that another process has is tried again after this"}
  ingress_connections:        {value: {laptop: 4096, sim: 256, board-psram: 8, board: 4}, note: "connections per listener; further ones replace idle connections or get 503"}
  node_viewers:               {value: {laptop: 500, sim: 64, board-psram: 8, board: 0}, note: "viewers of event streams per node; a further one replaces the oldest"}
  ingress_body_bytes:         {value: {laptop: 268435456, sim: 67108864, board-psram: 131072, board: 65536}, note: "request bodies buffered per listener (503 if exceeded)"}
  routes_bytes:               {value: {sim: 4194304, board-psram: 65536, board: 16384}, note: "one route table"}
  routes_settle_ms:           {value: 20, note: "changes of Services and their pods within this make one route table"}
  routes_push_ms:             {value: 60000, note: "a node gets the route table again after this, changed or not"}
  topic_delivery_ms:          {value: 3000, note: "one event to one node; later it is lost"}

  # --- nodes ---
  node_debounced_inputs:      {value: {board: 8, others: 20}, note: "pins that a node debounces by interrupt; at least one for each pod of a board"}
  node_pods:                  {value: {sim: 110, board-psram: 16, board: 8}, note: "pods per node"}
  node_request_slots:         {value: {board: 1, others: 2}, note: "reads, status writes and Events that a node with the firmware has in flight; its Lease has a further slot"}
  node_publish_slots:         {value: {sim: 110, board-psram: 4, board: 1}, note: "events of its pods that it has in flight"}
  node_call_slots:            {value: {sim: 512, board-psram: 16, board: 2}, note: "calls and forwarded requests that it has in flight through the control plane"}
  node_response_ms:           {value: 8000, note: "it cancels a request of its own, and frees the slot, if the response has not begun in this time"}
  node_publish_bytes:         {value: {sim: 16777216, board-psram: 65536, board: 6144}, note: "events of all its pods that wait for a slow control plane; beyond it, each pod keeps only its last two"}
  node_object_bytes:          {value: {sim: 1073741824, board-psram: 1048576, board: 32768}, note: "heap that it grants to large Pod objects, at rest and while one is received; the pod budget is charged the rest"}
  node_followed_logs:         {value: {laptop: 10000, sim: 512, board-psram: 12, board: 2}, note: "logs that are followed at one time on one node (503 if exceeded), so that commands and OTA updates find a connection"}
  node_log_bytes:             {value: {sim: 67108864, board-psram: 131072, board: 8192}, note: "all container logs of a node with the firmware; the longest loses its oldest lines first"}
  storage_file_bytes:         {value: {laptop: 268435456, others: 8388608}, note: "size of a file uploaded to node storage (413 if exceeded)"}
  node_images:                {value: {sim: 50, board-psram: 8, board: 4}, note: "modules named in a Node's status.images"}
  node_image_names:           {value: 5, note: "names of one of them"}
  node_cached_modules:        {value: {sim: 256, board-psram: 8, board: 4}, note: "modules that a node keeps for pods it may run again; the least used go first"}
  node_memory_bytes:          {value: {sim: 1073741824, board-psram: 8192000, board: 137216}, note: "memory for pods, unless --memory sets it; on a board it is the pod budget, and at most what the firmware leaves"}
  node_psram_own_bytes:       {value: 196608, note: "PSRAM that a board keeps for TLS, buffers, modules and files"}
  node_memory_virtual:        {value: {sim: 1, board-psram: 0, board: 0}, note: "0: pods share one budget, from which each takes its overhead and reserves its limits.memory"}
  pod_pool_overhead_bytes:    {value: 5888, note: "what that budget charges each container beside its linear memory, for its Pod object, records and tasks"}
  pod_pool_slack_bytes:       {value: 8192, note: "by which the pool exceeds the budget, for a buffer that finds no gap in a fragmented heap"}
  node_own_bytes:             {value: 90112, note: "what a node takes of a limited heap beside its pod budget and the interpreter's stack"}
  node_cpu_millis:            {value: {sim: 2000, board-psram: 2000, board: 2000}, note: "CPU capacity"}
  node_lease_renew_ms:        {value: 5000, note: "interval between renewals of a node's Lease"}
  node_lease_duration_s:      {value: 20, note: "spec.leaseDurationSeconds"}
  node_fence_ms:              {value: 12000, note: "time without a renewal until a node fences its pods that have periodic checkpoints"}
  node_status_ms:             {value: 10000, note: "between Node status heartbeats when nothing changed: see node_status_idle_ms"}
  node_status_idle_ms:        {value: 300000, note: "a Node status without change is sent again after this"}
  node_memory_pressure_bytes: {value: 24576, note: "free heap below this is MemoryPressure"}

  # --- pods ---
  pod_memory_default_max_bytes: {value: {sim: 67108864, board-psram: 2097152, board: 65536}, note: "maximum memory of a pod without limits.memory"}
  pod_table_elements:         {value: {sim: 65536, board-psram: 4096, board: 1024}, note: "entries of one table"}
  pod_tables:                 {value: 16, note: "tables of one module"}
  pod_stack_bytes:            {value: {sim: 524288, board-psram: 32768, board: 8192}, note: "WebAssembly stack size; the pods of a board share one"}
  pod_call_timeout_ms:        {value: 60000, note: "default time limit per call (kube32.io/execution-budget)"}
  pod_frozen_ready_ms:        {value: 500, note: "leave=running: Ready=False only when frozen for longer"}
  pod_status_repair_ms:       {value: 500, note: "before a kubelet corrects a pod status that differs from what runs; doubles while it differs"}
  pod_status_repair_max_ms:   {value: 16000, note: "the longest such wait"}
  pod_held_events:            {value: 8, note: "events held for a frozen pod; later ones are dropped and counted"}
  pod_drop_report_ms:         {value: 10000, note: "between EventDropped warnings about one pod"}
  pod_event_queue:            {value: {sim: 64, board-psram: 16, board: 8}, note: "events waiting for a running pod"}
  pod_request_queue:          {value: {sim: 64, board-psram: 8, board: 4}, note: "queued requests per pod (503 if exceeded)"}
  pod_request_bytes_held:     {value: {sim: 8388608, board-psram: 65536, board: 16384}, note: "bodies of one pod's requests and answers under way; more requests get 503"}
  pod_backoff_initial_ms:     {value: 10000, note: "first CrashLoopBackOff; doubles"}
  pod_backoff_max_ms:         {value: 300000, note: "maximum restart back-off (CrashLoopBackOff)"}
  pod_backoff_reset_ms:       {value: 600000, note: "a container that ran this long starts the back-off again from the beginning"}
  volume_refresh_ms:          {value: {sim: 10000, board-psram: 60000, board: 60000}, note: "between looks at the ConfigMaps and Secrets that a running pod has mounted"}
  pod_image_retry_ms:         {value: {sim: 5000, board-psram: 10000, board: 10000}, note: "between looks for a module, ConfigMap or Secret that is missing; doubles up to pod_backoff_max_ms for what is refused"}
  pod_log_ring_bytes:         {value: {sim: 262144, board-psram: 16384, board: 4096}, note: "log buffer per container"}
  pod_failure_event_ms:       {value: 5000, note: "least time between two HandlerFailed Events of a container"}
  pod_log_line_bytes:         {value: 1024, note: "a longer line is cut"}
  pod_last_words_bytes:       {value: 4096, note: "of the file terminationMessagePath; later writes are -28"}
  pod_last_log_bytes:         {value: 2048, note: "of the log's end, with terminationMessagePolicy FallbackToLogsOnError"}
  pod_last_log_lines:         {value: 80, note: "lines of it at most"}
  pod_log_lines_per_s:        {value: {sim: 1000, board-psram: 100, board: 50}, note: "log lines per second; excess lines are dropped and counted"}
  pod_log_burst_lines:        {value: {sim: 2000, board-psram: 200, board: 100}, note: "bucket size"}
  pod_publish_per_s:          {value: {sim: 200, board-psram: 20, board: 10}, note: "events published per second (-11 if exceeded)"}
  pod_publish_burst:          {value: {sim: 400, board-psram: 40, board: 20}, note: "bucket size"}
  pod_topics:                 {value: {sim: 64, board-psram: 16, board: 8}, note: "topic subscriptions per pod"}
  pod_topic_bytes:            {value: 64, note: "length of a topic name"}
  pod_payload_bytes:          {value: {sim: 16384, board-psram: 4096, board: 1024}, note: "event payload size"}
  pod_channels:               {value: {sim: 64, board-psram: 16, board: 8}, note: "open channels per pod"}
  pod_channel_name_bytes:     {value: 64, note: "length of a channel name"}
  node_channel_bytes:         {value: {sim: 16777216, board-psram: 65536, board: 16384}, note: "messages that wait in all channels of a node together; more is -11"}
  pod_empty_dir_bytes:        {value: {sim: 16777216, board-psram: 262144, board: 65536}, note: "files in one emptyDir together; more is -28"}
  pod_empty_dir_files:        {value: {sim: 4096, board-psram: 64, board: 32}, note: "files per emptyDir (-28 if exceeded)"}
  pod_request_body_bytes:     {value: {sim: 1048576, board-psram: 16384, board: 16384}, note: "HTTP request body size (413 if exceeded); above 16 KiB, the pod must set kube32.io/request-bytes"}
  pod_request_headers:        {value: {sim: 100, board-psram: 32, board: 16}, note: "headers per request (431 if exceeded)"}
  pod_response_body_bytes:    {value: {sim: 4194304, board-psram: 65536, board: 16384}, note: "HTTP response body; more is -12"}
  pod_response_ahead_bytes:   {value: {sim: 262144, board-psram: 8192, board: 4096}, note: "of a streamed response: what a pod writes before its client has taken it"}
  pod_response_headers:       {value: {sim: 64, board-psram: 16, board: 8}, note: "headers a pod may set"}
  node_sockets:               {value: {laptop: 256, sim: 8, board-psram: 8, board: 3}, note: "network sockets of all pods, with their host ports"}
  node_tls_sessions:          {value: {laptop: 64, sim: 1, board-psram: 1, board: 0}, note: "TLS sessions of all pods"}
  pod_socket_bytes:           {value: {sim: 12288, board-psram: 12288, board: 5120}, note: "what the pod budget charges for each requested socket"}
  pod_socket_send_bytes:      {value: {sim: 4096, board-psram: 4096, board: 1024}, note: "the most that one k32_net_send takes"}
  pod_tls_session_bytes:      {value: 53248, note: "what the pod budget charges for each requested TLS session"}
  pod_sleep_max_ms:           {value: 86400000, note: "one esp32_delay_ms call"}

  node_saved_states:          {value: {sim: 128, board-psram: 32, board: 16}, note: "workloads with saved state on one node (-28 if exceeded)"}
  pod_publish_queue:          {value: {sim: 400, board-psram: 40, board: 20}, note: "events of one pod waiting for the control plane; more is -11"}

  # --- workloads ---
  claim_wait_ms:              {value: 3000, note: "a claim that a pod names and nobody creates within this is created for the pod"}
  workload_waiting_pods:      {value: {laptop: 100, sim: 100, board-psram: 8, board: 4}, note: "pods without a node that one Deployment or Job has; more are created when nodes take these"}
  deployment_history_bytes:   {value: {sim: 16384, board-psram: 8192, board: 4096}, note: "all templates in a Deployment's status together; the oldest without pods go"}
  deployment_failed_pods:     {value: 2, note: "failed pods of its current revision that a Deployment keeps"}
  deployment_backoff_initial_ms: {value: 1000, note: "before a Deployment's failed pod is replaced; doubles"}
  deployment_backoff_max_ms:  {value: 300000, note: "longest of these"}
  daemon_backoff_initial_ms:  {value: 1000, note: "before a DaemonSet's failed pod is replaced a second time; doubles"}
  daemon_backoff_max_ms:      {value: 900000, note: "longest of these"}
  job_backoff_initial_ms:     {value: 10000, note: "before the first replacement of a Job's failed pod; doubles"}
  job_backoff_max_ms:         {value: 360000, note: "longest of these"}

  # --- checkpoints and moves ---
  move_timeout_ms:            {value: 60000, note: "time for a migrated pod to start before the migration rolls back"}
  module_preload_ms:          {value: 30000, note: "a migration waits this long for its target to translate the module, and the target then keeps it loaded as long"}
  snapshot_room_ms:           {value: 30000, note: "a frozen pod waits this long for room for its snapshot"}
  pressure_move_ms:           {value: 60000, note: "between two pods that leave a node by themselves because its memory is short"}
  own_move_ms:                {value: 600000, note: "a pod moves by itself at most once in this"}
  faster_node_ratio:          {value: 2, note: "a pod with kube32.io/placement: fastest moves by itself to a node that is so many times as fast"}
  rescue_wait_ms:             {value: 20000, note: "a restarted kubelet waits this long for the control plane to restore a pod from its periodic checkpoint, then starts it afresh"}
  last_checkpoint_ms:         {value: 5000, note: "a node that stops waits this long until the control plane has saved the next pod with a checkpoint interval that stays there"}
  checkpoint_retention_ms:    {value: 3600000, note: "finished Checkpoints go after this"}
  finished_moves:             {value: {laptop: 1000, sim: 200, board-psram: 32, board: 8}, note: "Checkpoints of finished moves that are kept; the oldest go first"}
  k32s_sections:              {value: 4096, note: "sections of one snapshot"}
  k32s_small_section_bytes:   {value: 1048576, note: "largest section other than MEMORY"}
  k32s_files_bytes:           {value: {laptop: 33554432, sim: 17825792, board-psram: 270336, board: 69632}, note: "all emptyDir files of a pod with their paths, as a snapshot stores them; a write beyond it returns -28"}
  k32s_config_bytes:          {value: {laptop: 16777216, sim: 4194304, board-psram: 32768, board: 8192}, note: "ConfigMap and Secret data in a snapshot; a pod with more reads them from the cluster again when it is restored"}
  k32s_log_bytes:             {value: {sim: 65536, board-psram: 4096, board: 1024}, note: "last lines of a log in a snapshot, and as much of the log of the run before"}
  interp_mops_ms:             {value: 50, note: "how long the fixed module runs for kube32.io/interp-mops"}
