# The top-level fields of a project's devices.yaml, each as a JSON Schema. The reader accepts exactly these.
# The fields of a Device are in schemas/kube32.yaml, and the settings of its driver in devices.yaml.
# A folder with one of these fields is a project with the folder's name. The other fields only configure its code.
of_project: [devices, node, name, program, programNode, page, layout]
fields:
  devices: {type: object, description: The project's Devices by name.}
  node: {type: string, description: The node that the Devices are wired to.}
  name: {type: string, description: The project's name. The default is the name of its folder.}
  program: {enum: [main.py, none], description: Whether main.py is the project's program.}
  programNode: {type: string, description: The node of the program. The default is that of the Devices.}
  timezone: {type: string, description: "The time zone of the rules, Python, displays and logs, such as Europe/Berlin."}
  storage: {type: boolean, description: Whether the Python program keeps files on its node. It then cannot migrate.}
  files: {type: array, items: {type: string}, description: The data files and folders that Python code can read.}
  build:
    description: How the program is compiled. All but command and module are for C and C++.
    type: object
    additionalProperties: false
    properties:
      sources:
        description: The files to compile, as patterns such as src/**/*.c. The default is every C and C++ file in the folder and below src.
        anyOf: &texts [{type: string}, {type: array, items: {type: string}}]
      exclude: {anyOf: *texts, description: The files and folders among the sources that are not compiled.}
      include: {anyOf: *texts, description: Further folders with headers.}
      defines: {type: object, additionalProperties: {type: [string, number, boolean, "null"]}, description: The macros by name.}
      flags: {anyOf: *texts, description: "Further options of clang, such as -O2."}
      linkFlags: {anyOf: *texts, description: Further options and libraries of wasm-ld.}
      stack: {type: [string, integer], description: "The size of the stack, such as 4Ki. The default is 8Ki, or 16Ki with the C library."}
      command: {type: string, description: "A shell command that builds the module instead, such as make."}
      module: {type: string, description: "The .wasm file that the command writes. Without a command, it is deployed as it is."}
  connect:
    description: What the program's sockets may reach beside the constants in its code, each as HOST:PORT or HOST:PORT/udp. A * stands for any host or port.
    anyOf:
    - &destination {type: string, pattern: '^(\*|[A-Za-z0-9._-]+):(\*|[1-9][0-9]{0,4})(/(udp|tcp|UDP|TCP))?$'}
    - {type: array, maxItems: 32, items: *destination}
  listen:
    description: The ports of its node at which the program accepts peers, each as PORT or PORT/udp. Anybody on the network reaches them.
    anyOf:
    - &port {type: [integer, string], minimum: 1, maximum: 65535, pattern: '^[0-9]{1,5}(/(udp|tcp|UDP|TCP))?$'}
    - {type: array, maxItems: 32, items: *port}
  httpPort:
    description: The port at which the program's socket accepts the requests of its Service. The default is the one that Python code binds.
    anyOf: [{type: integer, minimum: 1, maximum: 65535}, {enum: [none]}]
  sockets: {type: integer, minimum: 0, maximum: 256, description: "How many sockets the program can have open, including one for each port of listen."}
  tlsSessions: {type: integer, minimum: 0, maximum: 64, description: How many of its sockets can use TLS. The default is 1 if the code starts TLS.}
  page:
    description: Serves a page for a phone. Unless it is public and read-only, it needs PAGE_PASSWORD in secrets.yaml.
    anyOf:
    - {enum: [true, false, public]}
    - type: object
      additionalProperties: false
      properties:
        public: {type: boolean, description: Whether the page is read-only and needs no password.}
        port: {type: integer, minimum: 30000, maximum: 32767, description: Its NodePort. By default the cluster chooses one.}
        node: {type: string, description: Its node. The default is that of the Devices.}
        history: {type: array, items: {type: string}, description: "What it plots, each as DEVICE or DEVICE.READING."}
  hosts:
    description: The public host names under which a browser may reach the program and a public page, such as shed.fritz.box.
    anyOf: &names [{type: string}, {type: array, maxItems: 8, items: {type: string}}]
  origins:
    description: The other sites whose pages may call the program, such as http://panel.local:8123. A * stands for every site.
    anyOf: *names
  callbacks: {enum: [wait, interrupt], description: Whether a callback of Timer or Pin.irq waits for a Python handler or runs during its sleeps.}
  layout:
    description: How the page and the web UI show a Device, number, flag or sequence. A key is NAME, or NAME.READING for one of its rows.
    type: object
    additionalProperties:
      type: object
      additionalProperties: false
      properties:
        label: {type: [string, number], maxLength: 60, description: The text in place of its name.}
        group: {type: [string, number], maxLength: 60, description: The heading under which it stands.}
        hidden: {type: boolean, description: "Whether it is left out. With false, a raw or diagnostic reading is not folded away."}
        confirm: {enum: [true, false, always], description: 'Whether its controls ask first. "Off" and "Stop" ask only with always.'}
        start: {type: boolean, description: Whether a sequence has a Start button.}
  broker: {enum: [program, cluster], description: Whether Python's umqtt uses the broker that the program names (the default) or the cluster's.}
  defaults: {type: string, description: This line has no effect, and can be removed.}
