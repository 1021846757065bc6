# The code below host/kube32 that acts on each field of a project's files. table.py has the format.
# A Device's fields and those of pod.yaml belong to the API, and are in api.yaml.
devices:
  devices: project/device_file.py:_short_form
  name: project/device_file.py:project_name
  node programNode: project/folder.py:collect
  program: project/files.py:program
  timezone: project/settings.py:apply
  broker callbacks defaults files storage: project/python/settings.py:read
  build: project/files.py:BUILD
  connect httpPort listen sockets tlsSessions: project/socket_settings.py:read
  hosts origins: project/browser_settings.py:read
  page: project/page/settings.py:_FIELD
  layout: project/page/layout.py:_FIELD
devices.build:
  exclude sources: project/build_settings.py:_sources
  defines flags include linkFlags stack: project/build_settings.py:_settings
  command module: project/build_settings.py:_own_build
devices.page:
  history node port public: project/page/settings.py:_settings
devices.layout:
  confirm group label start: ui/page/rows.js:sequenceRow
  hidden: project/page/layout.py:hides

rules:
  interlocks location name rules timezone: rules/reader.py:read
  flags numbers: rules/reader.py:own_devices
rules.numbers:
  initial max min node step unit: rules/reader.py:_number
rules.flags:
  initial node: rules/reader.py:_flag
rules.rules:
  name: rules/reader.py:_name
  for if when while: rules/reader.py:_condition
  until: rules/reader.py:read
  then: rules/reader.py:_actions
  failsafe: rules/reader.py:_failsafe
  override: rules/reader.py:_override
  manual: rules/reader.py:_is_manual
  retrigger: rules/reader.py:_retrigger

test:
  hardware never projects secrets setup steps strict timeout unmocked worker: testing/plan.py:_plan
test.never:
  for log pin reading simulator-only: testing/never.py:_entry
test.projects:
  folder hardware: testing/neighbors.py:read
step:
  advance click clock device encoder i2c mock peer pin plug press pulse request screenshot: testing/plan.py:_READERS
  send set signal sleep spi stays type uart unplug wait: testing/plan.py:_READERS
  migrate power-cut restart: testing/plan.py:_DISRUPTIONS
  start-control-plane: testing/plan.py:START
  stop-control-plane: testing/plan.py:STOP
  simulator-only: testing/plan.py:SIMULATOR_ONLY
step.request:
  body compare contains eventually headers method path status: testing/plan.py:_request
step.wait:
  exception exit led log mock peer pin reading spi strip text within: testing/plan.py:_wait
step.wait.mock:
  contains headers method url: testing/mock_calls.py:read
step.wait.peer:
  address format received: testing/socket_steps.py:read_wait
step.screenshot:
  compare matches name: testing/plan.py:_screenshot
step.pulse:
  count every level pin wait width: testing/plan.py:_pulse
step.stays:
  for pin reading: testing/time_steps.py:read_stays
step.mock:
  body delay file headers method reason status unreachable url: testing/world.py:read_mock
step.peer:
  address close format greeting refuse replies reset send: testing/socket_steps.py:read_peer
step.send:
  close data expect format port: testing/socket_steps.py:read_send
step.uart:
  every format port replies send: testing/peers.py:read_uart
step.i2c:
  address format replies: testing/peers.py:read_i2c
step.spi:
  cs format replies: testing/peers.py:read_spi
step.signal:
  durations level nec pin repeat trigger: testing/signals.py:read_signal
step.encoder:
  every pins steps: testing/signals.py:read_encoder
