# Grants.
no_device:      "the node has no {device}"
no_pin:         "GPIO {pin} is not available on this board"
reserved:       "GPIO {pin} is reserved for the {use}"
input_only:     "GPIO {pin} is input only: request esp32.io/gpio-input-{pin}"
twice:          "GPIO {pin} is requested for two purposes"
in_use:         "{kind} {number} is in use by pod {pod}"
too_few:        "not enough free {kind}s"
needs_pins:     "{annotation} must name the pins, because the board has no default"
bad_resource:   "{resource} is not a pin, channel or bus of the chip"
bad_field:      "annotation {annotation}: invalid field \"{field}\""
bad_range:      "annotation {annotation}: {field} must be {least} to {most}"
missing_field:  "annotation {annotation}: {field} is missing"
bus_twice:      "I2C bus {bus} is requested both whole and by address"
driver_failed:  "the {driver} driver did not start (error {error})"
not_saved:      "pods that hold hardware restart without state"
rolling_update: "the new pod of a rolling update waits until the old one releases its pins: set spec.strategy.type to Recreate"

# The kubelet's `hardware` endpoint.
no_hardware:    "node {node} has no hardware; start a simulated node with --hardware BOARD"
not_simulated:  "this is a physical board: it only reports its state and accepts keys"
no_input:       "the board has no {input}"
bad_input:      "{input} must be {rule}"
bad_key:        "no key produces the code {code}"
no_listener:    "no pod holds the keyboard"
queue_full:     "the key queue is full: no pod reads it"
bad_part:       "invalid part: {field}"
address_taken:  "part {part} already has this address"
many_parts:     "a board has at most {limit} parts"
bad_parts:      "\"{part}\" is not PART[:ADDRESS][@CHANNEL]; the parts are {parts}"
unknown_board:  "the boards with hardware are {boards}"

# Warnings of a simulated board.
floating:       "GPIO {pin} was read while floating"
contention:     "GPIO {pin} is driven by the chip and from outside"

# The status screen.
ready:          "Ready"
not_ready:      "NotReady: {cause}"
unreachable:    "the control plane does not respond. Check that it is running and on this network."
free_memory:    "{kilobytes} KiB free"
battery:        "battery {percent}%"
no_pods:        "no pods"

# The console.
no_board:       "this board's type is not set, so no pin is driven. Send K32_CMD:BOARD:<name> and K32_CMD:REBOOT; this image drives: {boards}"
self_test_busy: "pod {pod} holds a built-in device; delete it first"
self_test_led:  "the LED turns red, green, blue for 30 s. Press the button on GPIO 0, then repeat this command for the results."
self_test_screen: "a white frame on all four edges, four bars in their named colors, a beep, and the LED in red, green, blue for 30 s. Type and press G0, then repeat this command for the results."
