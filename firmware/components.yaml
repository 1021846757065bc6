# Optional parts of the firmware. A chip's image has those that its board file lists under `components`.
#
# sources:   glob patterns below firmware/ (`*` also matches `/`). A matching file is compiled only for boards that list
#            one of its components. Other code refers to it under `if constexpr (board::has_NAME)`.
# esp_idf:   components of ESP-IDF whose headers those sources include.
# sdkconfig: ESP-IDF options. They override the defaults, and the board file overrides them.
control-plane:
  note: API server, object store and controllers
  sources: [src/api/*, src/controllers/*, node/control_plane*]
  sdkconfig:
    # 32 for the API, 8 to kubelets, 10 for listeners and UDP, 6 for clients of pods.
    CONFIG_LWIP_MAX_SOCKETS: 56
    CONFIG_LWIP_MAX_ACTIVE_TCP: 56
