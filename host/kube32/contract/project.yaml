# The top-level fields of a project's devices.yaml, each as a JSON Schema. The reader accepts exactly these.
# The fields of a Device are in schemas/kube32.yaml, and the settings of its driver in devices.yaml.
fields:
  devices: {type: object, description: The project's Devices by name.}
  node: {type: string, description: The node that the Devices are wired to.}
  name: {type: string, description: The project's name. The default is the name of its folder.}
  program: {enum: [main.py, none], description: Whether main.py is the project's program.}
  programNode: {type: string, description: The node of the program. The default is that of the Devices.}
  timezone: {type: string, description: "The time zone of the rules, Python, displays and logs, such as Europe/Berlin."}
  storage: {type: boolean, description: Whether the Python program keeps files on its node. It then cannot migrate.}
  files: {type: array, items: {type: string}, description: The data files and folders that Python code can read.}
  defaults: {type: string, description: The release whose defaults the project keeps.}
