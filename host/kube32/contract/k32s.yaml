# K32S version 1: the snapshot of a request pod between two host calls. All numbers little-endian, nothing aligned.
# Field types: bytes:N, u8, u16, u32, u64. `counted` content repeats its fields until the section's length is used up.
magic: K32S
version: 1
flags: 0
digest: sha256

header:
  - {name: magic,        type: "bytes:4"}
  - {name: version,      type: u16}
  - {name: flags,        type: u16}
  - {name: image_sha256, type: "bytes:32"}
  - {name: memory_bytes, type: u32}
  - {name: memory_pages, type: u32}
  - {name: pod_time_ms,  type: u64}
  - {name: unix_time_ms, type: u64}
  - {name: section_count, type: u32}
header_bytes: 68

section_header:
  - {name: type,   type: u16}
  - {name: length, type: u32}
section_header_bytes: 6

trailer_bytes: 32

sections:
  MEMORY:   {type: 1, content: raw}
  GLOBALS:
    type: 2
    content: repeated
    fields:
      - {name: index, type: u32}
      - {name: value_type, type: u8}
      - {name: bits, type: u64}
  TABLE:
    type: 3
    content: table
    fields:
      - {name: index, type: u32}
      - {name: size, type: u32}
    entry: u32
  CHANNELS:
    type: 4
    content: repeated
    fields:
      - {name: handle, type: u32}
      - {name: name, type: "text:u16"}
  EVENTS:
    type: 5
    content: repeated
    fields:
      - {name: topic, type: "text:u16"}
      - {name: payload, type: "data:u32"}

# Sections of this Kube32 alone, by ascending type after all others. Other readers skip them, as they do with any section that they do
# not know. `kinds` are the values of the field kind.
own_sections:
  FILES:                  # the files of the pod's emptyDir volumes; a path is VOLUME/PATH. Modes are not kept: a pod cannot see them
    type: 0x4601
    kinds: {file: 1, folder: 2}
    fields:
      - {name: kind, type: u8}
      - {name: path, type: "text:u16"}
      - {name: content, type: "data:u32"}
  LOG:                    # the last lines of the container's log, and of that of the run before it
    type: 0x4602
    kinds: {line: 1, previous_line: 2, previous_end: 3}   # the last one is JSON: lastState.terminated of the container's status, and its restartCount
    fields:
      - {name: kind, type: u8}
      - {name: unix_time_ns, type: u64}
      - {name: content, type: "data:u32"}
  CONFIG:                 # what the container got from ConfigMaps and Secrets; the name of a file is VOLUME/PATH
    type: 0x4603
    kinds: {env_from: 1, env: 2, file: 3}
    fields:
      - {name: kind, type: u8}
      - {name: name, type: "text:u16"}
      - {name: value, type: "data:u32"}
  POD:                    # JSON: the pod that was saved, and its container. A restore makes the pod anew from it
    type: 0x4604
  STATE:                  # the workload's saved state (k32_state_save), its generation, and the node that stored it
    type: 0x4605
    kinds: {value: 1}
    fields:
      - {name: kind, type: u8}
      - {name: generation, type: u32}
      - {name: node, type: "text:u16"}
      - {name: value, type: "data:u32"}

value_types: {i32: 0x7F, i64: 0x7E, f32: 0x7D, f64: 0x7C, funcref: 0x70}
null_funcref: 0xFFFFFFFF
page_bytes: 65536

content_type: application/octet-stream
headers:
  image_sha256: X-Kube32-Image-Sha256
  snapshot_sha256: X-Kube32-Snapshot-Sha256
  pod_time_ms: X-Kube32-Pod-Time-Ms
