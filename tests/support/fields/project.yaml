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
  faults hardware never projects secrets setup steps strict timeout unmocked worker: testing/plan.py:_plan
test.faults:
  active-low ignore: testing/fault_settings.py:read
test.never:
  for log pin reading simulator-only: testing/never.py:_entry
test.projects:
  folder hardware: testing/neighbors.py:read
step:
  advance click clock device encoder i2c mock mqtt peer pin plug press pulse request screenshot: testing/steps/kinds.py:READERS
  power-cut redeploy send set signal sleep spi stays type uart unplug wait: testing/steps/kinds.py:READERS
  start-board stop-board: testing/steps/kinds.py:READERS
  migrate restart start-control-plane stop-control-plane: testing/steps/kinds.py:WORDS
  simulator-only: testing/step.py:SIMULATOR_ONLY
  may-fail: testing/step.py:MAY_FAIL
step.request:
  body compare contains eventually headers method path status: testing/steps/request.py:read
step.wait:
  exception exit led log mock mqtt peer pin reading spi strip text: testing/steps/wait.py:_CONDITIONS
  within: testing/steps/wait.py:read
step.wait.mock:
  contains headers method url: testing/steps/waits/mock.py:read
step.wait.mqtt:
  contains format payload topic: testing/steps/waits/mqtt.py:read
step.wait.peer:
  address format received: testing/steps/waits/peer.py:read
step.screenshot:
  compare matches name: testing/steps/screenshot.py:read
step.pulse:
  count every level pin wait width: testing/steps/pulse.py:read
step.advance:
  to: testing/steps/advance.py:read
step.stays:
  for pin reading: testing/steps/stays.py:read
step.mock:
  body delay file headers method reason status unreachable url: testing/steps/mock.py:read
step.mqtt:
  format payload retain topic: testing/steps/mqtt.py:read
step.peer:
  address close format greeting refuse replies reset send: testing/steps/peer.py:read
step.send:
  close data expect format port: testing/steps/send.py:read
step.uart:
  every format port replies send: testing/steps/uart.py:read
step.i2c:
  address format replies: testing/steps/i2c.py:read
step.spi:
  cs format replies: testing/steps/spi.py:read
step.signal:
  durations level nec pin repeat trigger: testing/steps/signal.py:read
step.encoder:
  every pins steps: testing/steps/encoder.py:read
