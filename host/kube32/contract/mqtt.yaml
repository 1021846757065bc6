# The MQTT bridge of both control planes (docs/guide/mqtt.md).
names:
  secret_namespace: kube-system
  secret_name: kube32-mqtt
  root: kube32                  # the first level of the topics of Devices
  pod_prefix: mqtt.             # of a pod's topic that is an MQTT topic
  default_cluster: default
  default_discovery_prefix: homeassistant
  birth_topic: homeassistant/status  # Home Assistant's default, whatever the discovery prefix
  online: online
  offline: offline
  event_component: mqtt-bridge
  event_denied: MqttDenied

limits:
  port: 1883
  tls_port: 8883
  keepalive_s: 30               # the default
  keepalive_max_s: 3600
  connect_ms: 10000             # from the name lookup to CONNACK
  close_ms: 3000                # for the last packets, after the settings have changed
  retry_first_ms: 500           # doubles with each failure
  retry_max_ms: 30000
  stable_ms: 10000              # a connection that lasts this long resets the delay
  resync_ms: 10000              # a driver that could not be reached is asked again
  sync_ms: 1000                 # between two checks for drivers that are due to be read
  poll_ms: 3000                 # a driver that has published nothing for this long is read
  poll_failures: 2              # in a row, after which a Device is offline
  announce_ms: 250              # pods get no message this soon after a connection, so that their nodes take a reply
  retained_ms: 10000            # a new subscriber gets retained messages for this long
  deliver_ms: 15000             # a command or a message for a pod is dropped after this
  answer_ms: 5000               # for one request to a kubelet
  packet_bytes: 16384           # a larger incoming message is skipped
  outbox_bytes: 16384           # unsent packets beyond which messages of pods are dropped
  lane_messages: 64             # waiting for one pod or Device
  lane_retained: 256            # the same for the retained messages, which arrive all at once
  lane_bytes: 32768
  report_bytes: 4096            # a reading or a command
  description_bytes: 8192       # a driver's response to GET /describe
  name_bytes: 63                # the cluster, the discovery prefix, a reading or an action
  credential_bytes: 1024
  entities: 64                  # of one Device
  filters: 256                  # distinct subscriptions of all pods

# Commands in plain text, in any case, and the actions that they stand for.
commands:
  "on": '{"action":"set","on":true}'
  "off": '{"action":"set","on":false}'
  toggle: '{"action":"toggle"}'

# Home Assistant's discovery of sensors; entities.yaml has the other types. `component` selects the platform
# (default: sensor), and the other members are sent.
discovery:
  # The name of the reading goes between these. A missing reading gives "None", which is shown as unknown.
  value_template: ["{{ value_json.get('readings', {}).get('", "') }}"]
  # By the unit in GET /describe. Any other unit is passed on, as a measurement without a device class.
  units:
    C: &celsius {device_class: temperature, unit_of_measurement: °C, state_class: measurement}
    F: &fahrenheit {device_class: temperature, unit_of_measurement: °F, state_class: measurement}
    °C: *celsius
    °F: *fahrenheit
    hPa: {device_class: atmospheric_pressure, unit_of_measurement: hPa, state_class: measurement}
    "%RH": {device_class: humidity, unit_of_measurement: "%", state_class: measurement}
    lx: {device_class: illuminance, unit_of_measurement: lx, state_class: measurement}
    V: {device_class: voltage, unit_of_measurement: V, state_class: measurement, suggested_display_precision: 2}
    g: {device_class: weight, unit_of_measurement: g, state_class: measurement}
    A: {device_class: current, unit_of_measurement: A, state_class: measurement}
    W: {device_class: power, unit_of_measurement: W, state_class: measurement}
    kW: {device_class: power, unit_of_measurement: kW, state_class: measurement}
    Wh: {device_class: energy, unit_of_measurement: Wh, state_class: total_increasing}
    kWh: {device_class: energy, unit_of_measurement: kWh, state_class: total_increasing}
    L: {device_class: water, unit_of_measurement: L, state_class: total_increasing}
    m³: {device_class: water, unit_of_measurement: m³, state_class: total_increasing}
    L/min: {device_class: volume_flow_rate, unit_of_measurement: L/min, state_class: measurement}
    m³/h: {device_class: volume_flow_rate, unit_of_measurement: m³/h, state_class: measurement}
    ohm: {unit_of_measurement: Ω, state_class: measurement}
    count: {state_class: total_increasing}
    adc: {state_class: measurement, entity_category: diagnostic}
    bool: {component: binary_sensor, payload_on: "True", payload_off: "False"}
    uid: {}
    text: {}
    str: {}
    string: {}
    "": {}
  # By the unit of a reading in "levels", which can fall, in addition to the above.
  levels:
    Wh: &stored_energy {device_class: energy_storage, state_class: measurement}
    kWh: *stored_energy
    L: &stored_volume {device_class: volume_storage, state_class: measurement}
    m³: *stored_volume
    count: {state_class: measurement}
  # Home Assistant allows these of a driver's "classes" only as a measurement.
  measured_classes: [energy_storage, volume_storage]
  # By "READING UNIT", in addition to the above.
  readings:
    battery_pct %: {device_class: battery}
    co2_ppm ppm: {name: CO2, device_class: carbon_dioxide}
    current_a A: {name: Current}
    gas_m3 m³: {device_class: gas}
    moisture_pct %: {device_class: moisture}
    occupancy bool: {device_class: occupancy}
    pm10 µg/m³: {device_class: pm10}
    pm25 µg/m³: {device_class: pm25}
  # Left out of the name of an entity: temperature_c is "Temperature".
  suffixes: [c, f, g, hpa, kw, kwh, l, lpm, lux, lx, m3, m3h, ohms, pct, ppm, v, w, wh]
