# Maps each promise of SECURITY.md to the tests that try to break it, by section and quote.
# `scenarios` are conformance scenarios, which run on both implementations and on real boards. `tests` cover what needs
# more than a cluster's API, such as a packet capture, a browser or the files of a node.

Threat model:
  TLS, authentication and RBAC:
    scenarios: [api/authentication, api/read-only-user, access/monitoring-user, identity/users, node-access/matrix]
    tests:
      - tests/e2e/security/test_access_matrix.py
  Removing a user ends its open requests:
    scenarios: [protections/revoked-users]
  Every listener that can change something needs a credential:
    scenarios: [ingress/rules]
    tests:
      - tests/e2e/security/test_listeners.py
  A field that restricts access is enforced or refused:
    scenarios: [protections/ingresses, protections/services, protections/containers, protections/pod-security, protections/single-pod-claims]
    tests:
      - tests/e2e/security/test_stored_protections.py
  an expiring token that pins the cluster CA:
    scenarios: [identity/invitations, identity/invalid-joins]
    tests:
      - tests/e2e/control_plane/test_identity.py::test_an_invitation_expires_and_cannot_be_extended
      - tests/unit/sim/test_joining.py::test_another_cluster_is_refused_before_it_is_told_the_secret
  A node cannot pose as the API server:
    scenarios: [identity/invalid-joins]
    tests:
      - tests/unit/client/test_server_name.py
  mutual TLS, also on boards without PSRAM:
    scenarios: [workers/local-ports, identity/node-certificates]
    tests:
      - tests/unit/api/nodes/test_kubelets.py
  A node writes only its own objects:
    scenarios: [node-access/own-objects, node-access/pod-writes, node-requests/proxy]
  reads only the Secrets and snapshots of its own pods:
    scenarios: [node-access/reads]
  are beyond a node's control:
    scenarios: [node-access/own-objects]
  WebAssembly sandbox, with a memory limit, execution budgets and explicit grants:
    scenarios: [lifecycle/endings, abi/module-checks, abi/grants, abi/requests, calls/api-server, sections/forged]
  Egress rules limit the destinations of a pod:
    scenarios: [egress/service-rules, egress/outside-hosts]
  A socket needs a capability and a grant, and never reaches a port of Kube32:
    scenarios: [sockets/arguments, socket-refusals/defaults, socket-refusals/allow-list]
  TLS client verifies the server, unless the program sets `CERT_NONE`:
    scenarios: [socket-trust/dates-and-names, socket-trust/given-roots, socket-trust/key-usages, socket-trust/public]
    tests:
      - tests/e2e/pods/test_public_roots.py
  "`requests` follows no redirect to another host of the cluster":
    tests:
      - tests/unit/python/test_requests.py::test_a_redirect_to_another_host_loses_the_credentials_and_stays_outside_the_cluster
  Pods reach only the Devices of their own namespace:
    scenarios: [reach/other-namespaces]
  Operating a Device through the API requires `pods/proxy` or `services/proxy`:
    scenarios: [access/viewer, access/monitoring-user, ingress/cross-site-commands]
  The role `view` can only read:
    scenarios: [access/viewer, api/read-only-user]
  '`dev` and `repl` require `patch` on the Pod':
    scenarios: [access/viewer, node-access/pod-writes]
  A pod reads and writes only the saved state of its own workload:
    scenarios: [saved-state/belongs-to-the-workload]
  Only cluster administrators set the MQTT broker:
    scenarios: [access/viewer, node-access/matrix]
  through MQTT cannot reach discovery topics or the Devices of other namespaces:
    scenarios: [mqtt/grants, mqtt-errors/own-drivers]
  runs cached code only after comparing it with a new translation, or verifying an HMAC:
    scenarios: [firmware/board-without-psram]
    tests:
      - firmware/tests/node/code_cache_test.cpp
  omits a pod's response headers if they have control characters:
    scenarios: [abi/responses]
    tests:
      - tests/e2e/security/test_response_splitting.py::test_a_pod_sets_valid_headers_only
  A kubelet connection with unread bytes is not reused:
    scenarios: [node-requests/proxy]
    tests:
      - tests/e2e/security/test_response_splitting.py::test_a_connection_with_unread_bytes_is_not_reused
  print control characters as:
    tests:
      - tests/e2e/security/test_terminal.py
  these ports listen only on loopback by default:
    tests:
      - tests/e2e/cli/test_life_cycle.py::test_a_cluster_lives_in_the_background
      - tests/e2e/security/test_listeners.py
  serve only what an Ingress, a Service or a pod opens, and ingress rules apply:
    scenarios: [ingress/rules, reach/clients, reach/host-ports, streams/events, streams/policies]
  URL is in no command line:
    tests:
      - tests/e2e/cli/test_ui.py::test_the_browser_gets_a_private_file_instead_of_the_token
  listens on loopback, has a single-use URL, and checks the origin:
    tests:
      - tests/e2e/cli/test_ui.py::test_one_browser_is_let_in_and_nobody_else
  owner-only permissions:
    scenarios: [workers/restart]
    tests:
      - tests/unit/api/identity/test_credentials.py::test_what_is_on_disk_is_private_and_holds_no_nodes_token
      - tests/e2e/control_plane/test_command_line.py::test_credentials_are_private_and_ephemeral_never_deletes_a_cluster
  Only cluster administrators can create a backup:
    scenarios: [access/viewer, node-access/matrix]
    tests:
      - tests/e2e/durability/test_cluster_backup.py::test_a_role_that_names_the_route_is_not_enough
  A restore keeps the revocations of the cluster that it replaces:
    tests:
      - tests/e2e/durability/test_cluster_backup.py::test_a_restore_keeps_the_revocations_of_the_cluster_that_it_replaces
  OTA updates require `update` on `nodes/proxy`:
    scenarios: [access/viewer, node-access/matrix]
  requires an RSA-3072 signature of your key:
    tests:
      - tests/e2e/security/test_signed_updates.py
  log endpoint admits only the API server's certificate, and each pull verifies its digest:
    tests:
      - tests/fleet/test_bridge.py::test_logs_are_streamed_to_the_api_server_alone
      - tests/unit/oci/test_registry.py
  Service ports admit only Kubernetes' nodes and pods:
    tests:
      - tests/unit/bridge/test_service_clients.py
  Kairon's nodes use mutual TLS:
    tests:
      - tests/kairon/test_deaths.py::test_a_guest_is_not_sent_to_a_node_with_a_wrong_certificate
  that restricts egress denies the pod's outbound calls:
    tests:
      - tests/unit/bridge/test_egress.py::test_egress_rules_close_new_and_running_pods
  modify only its own node:
    tests:
      - tests/unit/kairon/test_agent_rights.py
      - tests/kairon/kubernetes/test_agent_policy.py
  No other process on the node reaches a sandbox:
    tests:
      - tests/kairon/test_loopback_ports.py::test_another_process_does_not_reach_a_sandbox_through_the_proxys_port
  The runtime's API needs a token:
    tests:
      - tests/unit/kairon/test_runtime.py::test_a_runtime_without_options_has_a_lasting_token_that_guards_every_route
      - tests/e2e/cli/test_vms.py::test_every_port_of_kairon_needs_a_credential
  '`exec`, `cp` and consoles are for admins':
    tests:
      - tests/unit/kairon/test_relay.py::test_exec_and_consoles_are_for_admins_by_default
  cannot connect to their node's loopback interface:
    tests:
      - tests/kairon/test_machines.py::test_a_guest_reaches_other_hosts_but_not_its_nodes_loopback
      - tests/unit/kairon/test_loopback.py::test_only_addresses_that_lead_to_the_loopback_interface_are_dropped
      - tests/kairon/test_loopback_ports.py::test_a_forwarded_udp_port_reaches_its_client_and_no_other_local_port
  is filtered, does not start, or loses its network link:
    tests:
      - tests/kairon/test_machines.py::test_a_guest_opens_no_connection_while_its_link_is_down
  no outbound connections by default, and its proxy reaches only the listed ports:
    tests:
      - tests/kairon/test_sandboxes.py::test_outbound_connections_need_egress
      - tests/kairon/test_sandboxes.py::test_the_proxy_serves_concurrent_requests_to_listed_ports_only
  cannot operate a Device or a deployed program:
    scenarios: [ingress/cross-site-commands, ingress/allowed-origins]
    tests:
      - tests/unit/project/test_browser_settings.py
      - tests/e2e/cli/test_other_sites.py::test_another_site_cannot_operate_a_route_but_its_link_works_after_a_click
  needs a password, unless it is public and read-only:
    tests:
      - tests/unit/page/test_module.py::test_nothing_is_served_without_the_key
      - tests/unit/page/test_module.py::test_a_public_page_only_reads
  reaches only that project's Devices:
    tests:
      - tests/unit/page/test_module.py::test_commands_reach_only_the_projects_devices
  with the interpreter's bounds checks, and compares its cached file:
    tests:
      - tests/contract/native/test_like_the_interpreter.py::test_every_access_is_exact_at_both_ends_of_a_small_memory
      - firmware/tests/native_code_test.cpp
  Tests verify the generated code with a separate checker:
    tests:
      - tests/contract/native/test_generated.py
      - firmware/tests/native_code_test.cpp
  TLS and authorization are unchanged:
    tests:
      - tests/e2e/boards/test_usb_link.py::test_a_control_plane_and_a_second_board_need_only_their_cables
  listens only on loopback, and no payload can become a console command:
    tests:
      - tests/e2e/boards/test_usb_link.py::test_a_worker_needs_only_its_cable
      - firmware/tests/node/usb_link_test.cpp

Devices and rules:
  take calls only from pods of their own namespace:
    scenarios: [reach/other-namespaces]
  ingress rules never cut a Device off:
    scenarios: [reach/devices-under-a-policy]
  cannot publish or receive the events of another namespace's Devices:
    scenarios: [events/delivery]
  read their saved state, or take their pins:
    scenarios: [lifecycle/saved-state-calls, saved-state/belongs-to-the-workload, hardware/grants, peripherals/saved-outputs-and-arguments]
  Rules and Device health use events only as a prompt to read the driver:
    scenarios: [health/forged-event, rules/one-board]

Sockets:
  only with the capability `SOCKETS`:
    scenarios: [sockets/arguments, socket-review/refused-requests]
  connects to the address that was approved:
    tests:
      - tests/unit/api/subresources/test_socket_review.py::test_a_granted_name_is_resolved_once
  A node gets reviews only for its own pods:
    scenarios: [socket-review/refused-requests]
  The destination must be in the pod's annotation:
    scenarios: [socket-review/grants, socket-refusals/defaults]
    tests:
      - tests/e2e/pods/test_socket_peers.py
  its name is not even resolved:
    scenarios: [socket-review/grants]
    tests:
      - tests/unit/api/subresources/test_socket_review.py::test_a_name_without_a_grant_is_not_resolved
  Reserved destinations, which no setting opens:
    scenarios: [socket-review/reserved, socket-refusals/allow-list]
    tests:
      - tests/unit/api/subresources/test_socket_review.py::test_the_allow_list_opens_nothing_that_is_reserved
  apply to TCP and UDP:
    scenarios: [socket-review/network-policy, socket-refusals/allow-list]
  need the same allow-list as HTTP calls:
    scenarios: [socket-review/reserved, socket-refusals/defaults]
  its last four approved destinations:
    scenarios: [sockets/offline]
  the pod's own computer:
    tests:
      - tests/unit/api/subresources/test_socket_review.py::test_a_node_refuses_the_ports_of_kube32_at_its_other_addresses

Project pages:
  A listener learns neither the password nor the key, and cannot replay a request:
    tests:
      - tests/unit/page/test_signatures.py
      - tests/e2e/cli/test_other_sites.py::test_a_browser_logs_in_under_a_vpns_name_without_sending_a_secret
  a browser reaches a public page only under local or listed host names:
    scenarios: [ingress/rebound-page, ingress/allowed-hosts]
  can neither read a private page's history nor replace any:
    scenarios: [access/viewer, reach/page-of-another-namespace]
    tests:
      - tests/unit/page/test_signatures.py::test_the_pods_uid_does_not_give_an_outside_client_the_history
  After five wrong passwords, the page accepts one attempt every 30 s:
    tests:
      - tests/unit/page/test_module.py::test_guesses_are_limited_without_locking_out_open_pages
  A new password revokes the key:
    tests:
      - tests/unit/page/test_module.py::test_a_login_lasts_through_restarts_until_the_password_changes
      - tests/e2e/cli/test_page_access.py::test_the_old_password_ends_although_the_deployment_fails
  the connection that has kept it waiting longest is closed for a new one:
    tests:
      - tests/e2e/cli/test_page_access.py::test_clients_that_never_finish_a_request_do_not_keep_the_owner_out
  Requests need a content type that other sites cannot send, and the page cannot be framed:
    tests:
      - tests/e2e/cli/test_page.py::test_another_site_can_neither_operate_nor_frame_the_page
  inserts such text only as text:
    tests:
      - tests/e2e/cli/test_page.py::test_own_entities_and_text_on_the_page_and_history_in_the_web_ui
  A public page serves nothing of a hidden row, a tag or a quoted text:
    tests:
      - tests/unit/page/test_privacy.py
  Commands cannot name a rule:
    tests:
      - tests/unit/page/test_module.py::test_a_command_cannot_pass_for_a_rules

MQTT:
  '`mqtt://` sends the password unencrypted':
    scenarios: [mqtt/tls]
  unless its Namespace limits them:
    scenarios: [mqtt/grants]
  it drops one that is too large:
    scenarios: [mqtt/oversized-packet]

Lost or compromised nodes:
  # Only the simulator issues tokens to pods. No scenario fills a board's flash to its last byte.
  revokes the node's certificate, its token:
    scenarios: [identity/node-certificates, access/node-revocation]
  the tokens of its pods:
    scenarios: [revocation/tokens-of-pods]
    tests:
      - tests/e2e/security/test_node_removal.py::test_the_tokens_of_its_pods_end_with_the_node
  the token that it joined with:
    scenarios: [access/node-revocation]
  The node's open watches end:
    scenarios: [identity/open-requests]
  the revocation survives a power cut:
    scenarios: [identity/revocations-survive-a-power-cut]
    tests:
      - tests/e2e/security/test_node_removal.py::test_a_lost_node_stays_revoked_after_a_power_cut
  the cluster's join token is rotated:
    scenarios: [revocation/join-token-rotation]
    tests:
      - tests/e2e/security/test_node_removal.py::test_a_join_token_without_expiry_is_revoked_under_every_name
  A board also rotates the token if its flash is too full:
    tests:
      - tests/e2e/security/test_node_removal.py::test_a_full_flash_does_not_keep_an_invitation_valid

Boards without PSRAM:
  uses the same certificates and tokens as other nodes:
    scenarios: [firmware/board-without-psram]
    tests:
      - tests/e2e/security/test_cardputer_link.py::test_a_capture_has_credentials_and_pod_state_only_in_plaintext
  as soon as a record header announces more than 2 KiB:
    scenarios: [firmware/board-without-psram]
    tests:
      - tests/e2e/security/test_cardputer_link.py::test_an_oversized_record_is_refused_from_its_header
  kubelet accepts three connections at once and then one every 3 s:
    scenarios: [firmware/board-without-psram]
    tests:
      - tests/e2e/security/test_cardputer_link.py::test_a_flood_of_handshakes_is_refused_while_the_pod_serves_and_migrates

USB link:
  Every connection of a worker goes to its control plane:
    tests:
      - tests/e2e/boards/test_usb_link.py::test_a_worker_needs_only_its_cable
      - tests/unit/build/device/test_link.py::test_what_each_role_may_reach
  A control plane reaches only its own running workers' kubelets:
    tests:
      - tests/e2e/boards/test_usb_link.py::test_a_control_plane_and_a_second_board_need_only_their_cables
      - tests/unit/build/device/test_link.py::test_a_control_plane_reaches_only_its_own_kubelets_while_they_run
  A control plane can listen only on its three recorded ports:
    tests:
      - tests/unit/build/device/test_link.py::test_which_ports_each_role_may_open
  A request's body cannot become a command:
    tests:
      - firmware/tests/node/usb_link_test.cpp
  seeded at boot:
    tests:
      - tests/unit/build/test_platform.py::test_keys_depend_on_true_entropy_while_the_radio_is_off

Plaintext nodes:
  The listener accepts only nodes registered for it:
    scenarios: [identity/plaintext-listener]
    tests:
      - tests/e2e/control_plane/test_identity.py::test_the_plaintext_listener_serves_only_plaintext_nodes
  Their tokens cannot request ServiceAccount tokens on either listener:
    scenarios: [firmware/plaintext-node]
    tests:
      - tests/e2e/security/test_access_matrix.py
  again revokes the previous token:
    scenarios: [identity/plaintext-listener]
  cannot forge or replay one:
    scenarios: [firmware/plaintext-node]
