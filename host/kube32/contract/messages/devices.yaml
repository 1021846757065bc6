# Devices: validation, and status.message.
placement: "exactly one of nodeName and nodeSelector is required"
unknown_driver: "the built-in drivers are {drivers}; set spec.image for any other"
not_used: "the driver {driver} does not use it"
address: 'must be from "{least}" to "0x77"'
mux_address: "must differ from the multiplexer's address"
setting: "must be a string, a number or a boolean"
readings: "the driver can calibrate {readings}"
reading_name: "must have 1 to {limit} letters, digits or underscores"
unit: "must have at most {limit} bytes, and no quote, backslash or control character"
points: "must be two different numbers"
driven_at_boot: "the chip drives GPIO {pin} high at every boot, before the firmware starts; use another pin for a relay or other load"
strapping: "GPIO {pin} is a strapping pin: {effect}; use another pin if the part can pull it to that level"
cross_site: "this Service takes no commands from the pages of other sites; a project lists its program's exceptions under origins"
cross_site_link: '<!doctype html><meta name=viewport content="width=device-width"><p>Another site may have sent you to this address. <a href="">Open it</a> only if you meant to.'
unnamed_host: "a browser cannot use this public host name; list it under hosts in devices.yaml, or name it in an Ingress rule"
no_node: 'there is no node "{name}": see kubectl get nodes'
name_taken: 'the {kind} "{name}" exists and does not belong to this Device'
replacing: "the driver pod is being replaced"
starting: "the driver pod is starting"
invalid_report: "the driver's response to GET / exceeds 4096 bytes, or is not a JSON object with a boolean \"ok\""
no_driver: "device {name} has no driver pod"
state_invalid: "the body is not a record of saved state"
# The Event OutputMayBeOn, and its causes.
may_be_on: "{output} may still be on: {cause}"
any_output: "any output that it has"
unreachable: "its node is not Ready"
not_running: "its driver is not running"
unresponsive: "its driver does not respond"
undeclared: "the driver does not declare it as a switch"
not_stopped: "only a cover with stop and a class that is not a door's is stopped"
# /metrics/devices.
up_help: "Whether the driver of the Device has a reading."
rules_up_help: "Whether the pod of the rules is Ready."
rules_fired_help: "How often the rule has fired since its pod started or the rules changed. Rules are numbered from 1."
reading_help: "The latest reading of the Device. True is 1, and false is 0."
