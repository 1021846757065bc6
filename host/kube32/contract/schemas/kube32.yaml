# Kube32's own kinds. See meta.yaml for the notation.
package: io.kube32.v1
types:
  Checkpoint:
    doc: "A saved state or live migration of a request pod. The data subresource holds the K32S snapshot."
    fields:
      apiVersion: {type: string, doc: kube32.io/v1}
      kind: {type: string, doc: Checkpoint}
      metadata: {type: ObjectMeta, doc: "Standard object metadata. The label kube32.io/trigger records the cause: periodic, eviction, return, memory-pressure or placement; it is absent for user requests. With the value import, the Checkpoint waits for a snapshot to be uploaded to data."}
      spec: {type: "CheckpointSpec!", doc: "The pod to save or migrate. Immutable except for cancel."}
      status: {type: CheckpointStatus, doc: "Progress and result. Written only through the status subresource."}
  CheckpointSpec:
    doc: "A pod, action and target."
    fields:
      podName: {type: "string!", doc: "Name of the pod, in the Checkpoint's namespace."}
      podUID: {type: string, doc: "If set, the pod must have this UID. Migration gives a pod a new UID."}
      containerName: {type: string, doc: "Container to save. Defaults to the pod's only container."}
      action: {type: string, enum: [Save, Move, Check], doc: "Save (default) takes a snapshot and leaves the pod running. Move live-migrates the pod. Check is a dry run of Move."}
      cancel: {type: bool, doc: "Rolls back a Move unless the replacement pod is already running. Cannot be unset. Deleting the Checkpoint has the same effect."}
      target: {type: CheckpointTarget, doc: "Target of a Move or Check: either nodeName or nodeSelector. If omitted, the scheduler chooses."}
  CheckpointTarget:
    doc: "Target of a Move. The pod's current node and cordoned or NotReady nodes are never eligible."
    fields:
      nodeName: {type: string, doc: "Name of the target node."}
      nodeSelector: {type: "{string}", doc: "Labels that the node must have, added to the pod's own nodeSelector; the scheduler picks among the nodes that fit."}
  CheckpointStatus:
    doc: "Progress and result of a Checkpoint."
    fields:
      phase: {type: string, enum: [Pending, Saving, Saved, Moving, Completed, Failed], doc: "Pending: not started. Saving: the node is taking the snapshot. Saved: the snapshot is stored; for a Move, the pod is waiting for a node with capacity. Moving: the target is restoring. Completed: the replacement is running or, for a Check, the pod can migrate to targetNode. Failed: rejected or rolled back; see message and blockers."}
      nodeName: {type: string, doc: Node on which the snapshot was taken.}
      takenAt: {type: time, doc: When the snapshot was taken.}
      order: {type: int64, doc: "Sequence number of a periodic checkpoint. The highest is the newest."}
      expiresAt: {type: time, doc: "Approximate deletion time. The annotation kube32.io/keep: \"true\" prevents expiry."}
      dataGone: {type: string, doc: "Why the snapshot is no longer available. Unset while it is."}
      dataLasts: {type: bool, doc: "For a Move or a kept Checkpoint: whether the snapshot survives a control plane restart."}
      sizeBytes: {type: int64, doc: Size of the stored snapshot in bytes.}
      snapshotSha256: {type: string, doc: "The snapshot's trailer: SHA-256 of the bytes before it, in hex."}
      imageSha256: {type: string, doc: "SHA-256 of the pod's module, in hex. A restore into another module is refused."}
      program: {type: string, doc: "Reference to the pod's Python program, which stays stored for a restore."}
      podTimeMs: {type: int64, doc: "The pod's clock at the snapshot, in milliseconds."}
      footprint: {type: CheckpointFootprint, doc: What a node must provide to restore the pod.}
      targetNode: {type: string, doc: "Target node of a Move."}
      newPodName: {type: string, doc: Name of the pod that replaced the moved one.}
      reason:
        type: string
        enum: [NoRoom, InputMissing, StateTooLarge, NodeOutOfMemory, NotStored]
        doc: >-
          Machine-readable failure reason. NoRoom: no other node could accept the pod. InputMissing: the target would
          miss a ConfigMap, Secret or key. StateTooLarge: the pod's files exceed a snapshot. NodeOutOfMemory: its node
          had no memory for the snapshot. NotStored: the control plane could not store the snapshot.
      message: {type: string, doc: "Human-readable result."}
      blockers: {type: "[string]", list: atomic, doc: "Reasons why the pod cannot migrate, such as open file /data/log (descriptor 3)."}
      nodes: {type: "[CheckpointNode]", list: atomic, doc: "For a Check: the eligibility of each node."}
  CheckpointFootprint:
    doc: The resources that a pod holds. Unknown fields are omitted.
    fields:
      memoryBytes: {type: int64, doc: Size of linear memory.}
      memoryMaxPages: {type: int64, doc: Maximum memory that the module declares.}
      moduleBytes: {type: int64, doc: Size of the module.}
      filesBytes: {type: int64, doc: All emptyDir files with their paths.}
      volumeBytes: {type: int64, doc: File contents of the largest emptyDir volume.}
      volumeFiles: {type: int64, doc: Largest file count of an emptyDir volume.}
      configBytes: {type: int64, doc: ConfigMap and Secret data.}
      channels: {type: int64, doc: Open channels.}
      tableElements: {type: int64, doc: Entries of the largest table.}
      eventBytes: {type: int64, doc: Payload of the largest pending event.}
      assets: {type: string, doc: Image whose files the pod serves from node storage.}
  CheckpointNode:
    doc: Whether a pod could move to a node.
    fields:
      name: {type: "string!", doc: "Node name."}
      reasons: {type: "[string]", list: atomic, doc: "Why the node is not eligible. Empty if it is."}
  Module:
    doc: "A WebAssembly module, referenced by pods as wasm://NAME. The data subresource holds the binary. Created by kube32-cli push."
    fields:
      apiVersion: {type: string, doc: kube32.io/v1}
      kind: {type: string, doc: Module}
      metadata: {type: ObjectMeta, doc: "Standard object metadata."}
      spec: {type: ModuleSpec, doc: "User-provided information."}
      status: {type: ModuleStatus, doc: "Properties of the binary, set when data is uploaded."}
  ModuleSpec:
    doc: "User-provided information about a module."
    fields:
      description: {type: string, doc: "Human-readable description."}
  ModuleStatus:
    doc: "Properties of a module's binary."
    fields:
      sha256: {type: string, doc: "SHA-256 of the bytes, in hex. Pods are pinned to it when they are created."}
      sizeBytes: {type: int64, doc: "Size of the binary in bytes."}
      podKind: {type: string, enum: [request, entry-point], doc: "request: its pods can migrate. entry-point: it exports _start, app_main or main, and its pods cannot migrate."}
      exports: {type: "[string]", list: atomic, doc: "Pod ABI functions that the module exports."}
      dataGone: {type: string, doc: "Why the binary is no longer available. Unset while it is."}
  Device:
    doc: "A sensor, button or switch that is wired to a node. The control plane runs a driver pod and a Service for it."
    fields:
      apiVersion: {type: string, doc: kube32.io/v1}
      kind: {type: string, doc: Device}
      metadata: {type: ObjectMeta, doc: "Standard object metadata. The Service gets the name, and the driver pod gets the labels."}
      spec: {type: "DeviceSpec!", doc: "The driver and the wiring. A change replaces the driver pod."}
      status: {type: DeviceStatus, doc: The state of the driver pod and of the part.}
  DeviceSpec:
    doc: The driver and the wiring.
    fields:
      driver: {type: "string!", doc: "A built-in driver, such as bme280, button or switch; with image, any name."}
      nodeName: {type: string, doc: The node that the part is wired to.}
      nodeSelector: {type: "{string}", doc: "Node labels, instead of nodeName. The Device keeps its node while that matches."}
      i2c: {type: DeviceI2C, doc: Where an I2C part is connected.}
      pins: {type: "{int32}", doc: GPIO numbers by the driver's names for its pins.}
      uart: {type: DeviceUART, doc: The serial port that the part is connected to. It needs a driver of your own.}
      adc: {type: "{int32}", doc: "Analog inputs, GPIO 1 to 10, by the driver's names for them. They need a driver of your own."}
      hardware: {type: "{string}", doc: "Further esp32.io resources for a driver of your own, such as spi or gpio-input-0. Each value is empty, or the resource's annotation."}
      inputs: {type: "[string]", list: atomic, doc: "Devices whose readings a driver of your own uses. It gets their events, and may call Services."}
      intervalMs: {type: int32, doc: "Milliseconds between readings, 10 to 3600000. The default depends on the driver."}
      config: {type: "{any}", doc: "Settings of the driver: strings, numbers or booleans."}
      calibration: {type: "{DeviceCalibration}", doc: Corrections by the name of the reading.}
      image: {type: string, doc: A module to run instead of the built-in driver.}
      python: {type: string, doc: "The compiled program, if image is the Python runtime. kube32-cli deploy sets both."}
      secret: {type: DeviceSecret, doc: A Secret whose keys become environment variables of the driver.}
      memory: {type: quantity, doc: "The driver's memory limit. Defaults to 3Ki to 7Ki for a built-in driver, and to 6Ki for your own."}
      activation: {type: string, enum: [Always, OnDemand], idle: drivers always run, idle_unless: [Always], doc: Accepted for upstream manifests.}
      idleSeconds: {type: int32, idle: drivers always run, doc: Accepted for upstream manifests.}
  DeviceSecret:
    doc: A Secret in the Device's namespace.
    fields:
      name: {type: "string!", doc: Its name.}
      revision: {type: string, doc: Any text. Change it to restart the driver with new values.}
  DeviceCalibration:
    doc: The correction of a reading.
    fields:
      from: {type: "[number]", doc: Two values as measured.}
      to: {type: "[number]", doc: What they stand for.}
      offset: {type: number, doc: Added last.}
      name: {type: string, doc: Adds the result as a reading of this name.}
      unit: {type: string, doc: The unit of that reading.}
      valid: {type: "[number]", doc: "The least and the greatest plausible value as measured. Outside them, the Device is Unhealthy."}
  DeviceI2C:
    doc: Where an I2C part is connected.
    fields:
      bus: {type: int32, doc: 0 (default) or 1.}
      address: {type: int-or-string, doc: "0x08 to 0x77. Defaults to the driver's address."}
      sda: {type: int32, doc: "The GPIO of the data line, with scl. Defaults to the board's."}
      scl: {type: int32, doc: The GPIO of the clock line.}
      mux: {type: DeviceMux, doc: The PCA9548A multiplexer in front of the part.}
  DeviceUART:
    doc: A serial port with 8 data bits, no parity and 1 stop bit.
    fields:
      port: {type: int32, doc: 1 (default) or 2.}
      tx: {type: int32, doc: "The GPIO that sends, with rx. Defaults to the board's."}
      rx: {type: int32, doc: The GPIO that receives.}
      baud: {type: int32, doc: "300 to 5000000. Defaults to 9600."}
  DeviceMux:
    doc: The PCA9548A multiplexer in front of a part.
    fields:
      address: {type: int-or-string, doc: 0x70 (default) to 0x77.}
      channel: {type: "int32!", doc: 0 to 7.}
  DeviceStatus:
    doc: The state of the driver pod and of the part.
    fields:
      phase: {type: string, doc: "Pending, Running or Failed."}
      health: {type: string, doc: "Healthy if the driver has a reading, Unhealthy if it reports an error. Absent unless the Device is Running."}
      nodeName: {type: string, doc: The node of the driver.}
      podName: {type: string, doc: The driver pod.}
      message: {type: string, doc: "Why the Device is not Running, or Unhealthy."}
      conditions: {type: "[DeviceCondition]", merge: type, doc: "Ready is True while the Device is Healthy. DriverOutdated is present while a new pod of its built-in driver would run another module."}
  DeviceCondition:
    doc: A condition of the Device.
    fields:
      type: {type: "string!", doc: Type of the condition.}
      status: {type: "string!", doc: True or False.}
      observedGeneration: {type: int64, doc: The generation that this condition describes.}
