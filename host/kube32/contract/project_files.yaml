# The structure of a project's rules.yaml, test.yaml and secrets.yaml, for editors. Each is a JSON Schema, in which
# `fields` stands for an object with exactly these properties, and `doc` for the description.
# tests/unit/project/test_schemas.py compares the fields with those that the readers accept.
shared:
  - &text {type: [string, number, boolean]}
  - &texts {type: [string, number, boolean, array], items: *text}
  - &flag {enum: [true, false, "on", "off", "yes", "no"]}
  - &duration {type: string, pattern: "^[0-9.].*[a-z]$"}
  - &number {type: number}
  - &whole {type: integer}
  - &node {type: string, doc: The node that stores its value.}
  - &level {enum: [low, high], doc: The level of a pulse.}
  - &pin {type: integer, doc: A GPIO number.}
  - &method {type: string, examples: [GET, POST, PUT, PATCH, DELETE]}
  - &mapping {type: object, additionalProperties: *text}
  - &replies {<<: *mapping, doc: The reply to each request. An empty mapping disconnects the part.}
  - &format {enum: [hex, text], doc: How the bytes are written.}
  - &address {type: string, doc: "What the pod connects to, such as db.example:5432 or pool.ntp.org:123/udp."}
  - &compare {<<: *flag, doc: Whether the firmware's result must equal the simulator's.}

secrets: {<<: *mapping, doc: Environment variables that are kept in a Secret.}

rules:
  fields:
    name: {<<: *text, doc: The name of these rules in the cluster.}
    timezone: {type: string, doc: "The zone of times and days, such as Europe/Berlin."}
    location: {type: array, items: *number, minItems: 2, maxItems: 2, doc: "Latitude and longitude, for sunrise and sunset."}
    numbers:
      doc: Setpoints by name, which are kept through power cuts.
      type: object
      additionalProperties:
        fields: {min: *number, max: *number, step: *number, initial: *number, unit: *text, node: *node}
    flags:
      doc: Switches without a pin, which are kept through power cuts.
      type: [array, object]
      items: {type: string}
      additionalProperties: {type: [object, "null"], fields: {initial: *flag, node: *node}}
    interlocks:
      doc: Groups of outputs of which only one may be on.
      type: array
      items: {type: array, items: {type: string}}
    rules:
      type: array
      items:
        required: [then]
        fields:
          name: {<<: *text, doc: The rule's name in the log and the list.}
          when: {type: string, doc: "A condition, `at 06:00` or `every 10m`. The rule fires each time that it becomes true."}
          while: {type: string, doc: The rule holds its outputs as long as this condition is true.}
          for: {<<: *duration, doc: "How long the condition must be true without a break, such as 10m."}
          until: {type: string, doc: The rule holds its outputs until this condition is true.}
          if: {type: string, doc: A condition that must also be true. Its change alone fires nothing.}
          then: {<<: *texts, doc: "The actions, such as `fan on for 5m`."}
          failsafe: {enum: ["off", "on", keep, false, true], doc: The state of the rule's outputs while a reading is unknown.}
          override: {<<: *duration, doc: "How long a manual command outranks this rule, such as 1h."}
          manual: {type: boolean, doc: Whether its commands count as manual.}
          retrigger: {enum: [overlap, restart, ignore], doc: What a start does while its sequence is running.}

test:
  required: [steps]
  fields:
    hardware: {type: string, doc: "The board, such as devkit or cardputer."}
    worker: {<<: *flag, doc: Whether the board is only a worker and not its own control plane.}
    timeout: {<<: *number, doc: The seconds that each step may take.}
    strict: {<<: *flag, doc: "With false, an unexpected exception or restart is only a warning."}
    secrets: {anyOf: [*mapping, {enum: [secrets.yaml]}], doc: "The values that the test uses, or secrets.yaml for the real ones. By default it has none."}
    unmocked: {enum: [fail, call], doc: What a call or a socket to an outside host without a mock or a peer does. The default is fail.}
    projects:
      doc: The folders of other projects, each of which runs on a board of its own.
      type: array
      items: {type: [string, object], required: [folder], fields: {folder: {type: string}, hardware: {type: string}}}
    faults:
      doc: What the sweep of faults must know about the outputs.
      fields:
        ignore: {<<: *texts, doc: "The outputs and GPIOs that it does not judge, such as a blinking LED."}
        active-low: {type: [integer, array], items: *pin, doc: The program's GPIOs on which low means on.}
    setup: {type: array, items: {$ref: "#/definitions/step"}, doc: The steps that run before the project is deployed.}
    steps: {type: array, items: {$ref: "#/definitions/step"}, doc: The steps that run once the project does.}
    never:
      doc: What must not happen from the deployment to the end of the test.
      type: array
      items:
        minProperties: 1
        fields:
          pin: {<<: *texts, doc: "Levels or duties that must not hold together, such as [15=high, 16=high]."}
          reading: {<<: *texts, doc: "Comparisons that must not hold together, such as pump.on == true."}
          for: {type: string, doc: "How long they may hold, such as 20m."}
          log: {<<: *text, doc: Text that no log line may have.}
          simulator-only: {<<: *flag, doc: Whether a physical board leaves the entry out.}
  definitions:
    step:
      anyOf:
        - enum: [migrate, restart, power-cut, redeploy, stop-control-plane, start-control-plane]
        - maxProperties: 1
          fields: &steps
            request:
              doc: Sends an HTTP request to the program.
              type: [string, object]
              fields:
                path: {type: string}
                method: *method
                headers: *mapping
                body: *text
                status: {<<: *whole, doc: The expected status.}
                contains: {<<: *texts, doc: What the response must contain.}
                eventually: {<<: *flag, doc: Whether the request is repeated until it passes.}
                compare: *compare
            type: {<<: *text, doc: Types text on the keyboard.}
            press: {<<: *texts, doc: "Presses keys, such as Enter or Ctrl+s."}
            pin: {type: object, additionalProperties: {enum: [low, high, open]}, doc: Drives GPIOs by their numbers.}
            set: {type: object, additionalProperties: *mapping, doc: Sets what Devices or simulated parts measure.}
            plug: {type: string, doc: Connects a simulated part.}
            unplug: {<<: *text, doc: Disconnects a simulated part.}
            wait:
              doc: Waits for one condition.
              anyOf: [{maxProperties: 1, not: {required: [within]}}, {minProperties: 2, maxProperties: 2, required: [within]}]
              fields:
                within: {type: string, doc: "The deadline in virtual time, such as 6h."}
                text: {<<: *text, doc: Text on the screen.}
                pin: {type: string, doc: "A level or a duty, such as 2=high or 4=27%."}
                led: {<<: *text, doc: "The color of the board's LED, such as ff0000."}
                strip: {<<: *text, doc: The colors of an LED strip.}
                spi: {<<: *text, doc: Bytes that were sent over SPI.}
                log: {<<: *text, doc: Text in a log line.}
                reading: {type: string, doc: "A comparison, such as air.temperature_c > 28."}
                mock:
                  doc: A request that a mock has received.
                  type: [string, object]
                  fields: {url: {type: string}, method: *method, contains: *texts, headers: *mapping}
                mqtt:
                  doc: An MQTT message that the project has published.
                  type: [string, object]
                  required: [topic]
                  fields:
                    topic: {<<: *text, doc: "A topic, or a filter with + and #."}
                    payload: {<<: *text, doc: The whole payload.}
                    contains: {<<: *texts, doc: What the payload must contain.}
                    format: &payload_format {enum: [text, hex], doc: How the payload is written. The default is text.}
                peer:
                  doc: A connection, a datagram or bytes that a peer has received.
                  type: [string, object]
                  required: [address]
                  fields: {address: *address, received: *text, format: *format}
                exception: {<<: *text, doc: Text in an expected traceback.}
                exit: {<<: *whole, doc: An expected exit code.}
            screenshot:
              doc: Saves the screen, and can compare it with a reference image.
              type: [string, object]
              fields: {name: {type: string}, matches: {type: string}, compare: *compare}
            click: {type: [string, integer], doc: Presses and releases a button Device or a GPIO.}
            device: {type: string, doc: "Operates a Device, as in `valve on for 5s`."}
            pulse:
              doc: Sends pulses to a pin.
              required: [pin]
              fields: {pin: *pin, count: *whole, width: *duration, every: *duration, level: *level, wait: *flag}
            sleep: {<<: *duration, doc: "Waits for a time, such as 2s."}
            advance:
              doc: Lets virtual time pass, such as 40m or 2d.
              type: [string, object]
              required: [to]
              fields: {to: {type: string, doc: "The time since the start of the test, such as 1h30m."}}
            stays:
              doc: Lets virtual time pass, and checks that a condition holds at every moment.
              required: [for]
              minProperties: 2
              maxProperties: 2
              fields:
                reading: {type: string, doc: "A comparison, such as pump.on == false."}
                pin: {type: string, doc: "A level or a duty, such as 2=high or 4=27%."}
                for: {type: string, doc: "A duration, such as 6h."}
            power-cut: {type: [string, "null"], doc: "Cuts the power for a time, such as 2h."}
            stop-board: {type: string, doc: Cuts the power of one of several boards.}
            start-board: {type: string, doc: Restores the power of that board.}
            redeploy:
              doc: Replaces the drivers of these Devices, the program or the rules, as an edit does.
              type: [string, array, "null"]
              items: {type: string}
            clock: {type: string, doc: "Sets the clock, as in 2027-06-02 05:59:58, moves it, as in -2m, or unsets it."}
            mock:
              doc: Responds in place of an outside host.
              required: [url]
              fields:
                url: {type: string}
                method: *method
                status: *whole
                reason: {<<: *text, doc: "The text after the status, such as Not Found."}
                headers: {<<: *mapping, doc: The headers of the response.}
                body: *text
                file: {type: string}
                delay: {<<: *duration, doc: "The time until the response, such as 20s."}
                unreachable: {<<: *flag, doc: Whether every call of this host fails.}
            mqtt:
              doc: Sends an MQTT message through the test's broker.
              type: [string, object]
              required: [topic]
              fields:
                topic: *text
                payload: *text
                format: *payload_format
                retain: {<<: *flag, doc: Whether the broker keeps the message for later subscribers.}
            peer:
              doc: Scripts the server at the other end of a socket.
              required: [address]
              fields:
                address: *address
                greeting: {<<: *text, doc: What it sends on each new connection.}
                replies: {<<: *mapping, doc: The reply to each request.}
                close: {<<: *flag, doc: Whether it closes each connection after its first reply.}
                send: {<<: *text, doc: What it sends now.}
                reset: {<<: *flag, doc: Resets its open connections.}
                refuse: {<<: *flag, doc: Whether it refuses connections.}
                format: *format
            send:
              doc: Sends bytes to a host port of the pod.
              required: [port]
              fields:
                port: {type: [integer, string], doc: "A port of `listen`, such as 21 or 53/udp."}
                data: *text
                expect: {<<: *text, doc: The bytes that the pod must send.}
                close: {<<: *flag, doc: Whether the step ends the connection.}
                format: *format
            uart:
              doc: Scripts the part at a serial port.
              fields: {port: *whole, replies: *replies, send: *text, every: *duration, format: *format}
            i2c:
              doc: Scripts an I2C part.
              required: [address, replies]
              fields: {address: {type: [integer, string]}, replies: *replies, format: *format}
            spi:
              doc: Scripts an SPI part.
              required: [cs, replies]
              fields: {cs: *pin, replies: *replies, format: *format}
            signal:
              doc: Sends timed edges to a pin.
              required: [pin]
              fields:
                pin: *pin
                durations: {type: array, items: *whole, doc: The microseconds of each level.}
                nec: {type: array, items: *whole, doc: The address and the command of a remote control.}
                level: *level
                repeat: *whole
                trigger: *pin
            encoder:
              doc: Turns a rotary encoder.
              required: [pins, steps]
              fields: {pins: {type: array, items: *pin}, steps: *whole, every: *duration}
        - minProperties: 2
          maxProperties: 3
          anyOf: [{maxProperties: 2, required: [simulator-only]}, {maxProperties: 2, required: [may-fail]}, {minProperties: 3, required: [simulator-only, may-fail]}]
          fields:
            <<: *steps
            simulator-only: {<<: *flag, doc: Whether a physical board leaves the step out.}
            may-fail: {<<: *flag, doc: Whether a failure of the step is only a warning.}
            migrate: &no_value {type: "null"}
            restart: *no_value
            stop-control-plane: *no_value
            start-control-plane: *no_value
