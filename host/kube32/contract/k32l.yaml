# K32L version 1: the journal, a ring of flash sectors. All numbers little-endian; erased flash is 0xFF; records are 4-byte aligned.
# Field types as in k32s.yaml.
magic: K32L
version: 1
crc: crc32            # zlib's
blank: 0xFF
alignment: 4
no_record: 0xFFFF     # `first` of a sector in which no record begins
sector_bytes: 4096
page_bytes: 256
erase_cycles: 100000  # what a sector bears; projected life counts with it

sector_header:
  - {name: magic,    type: "bytes:4"}
  - {name: version,  type: u16}
  - {name: first,    type: u16}
  - {name: sequence, type: u32}
  - {name: crc,      type: u32}
sector_header_bytes: 16

# `magic` and `reserved` are bytes that no UTF-8 text has, so no key and no value can look like a record.
record_header:
  - {name: magic,        type: u8}
  - {name: type,         type: u8}
  - {name: flags,        type: u8}
  - {name: reserved,     type: u8}
  - {name: key_bytes,    type: u16}
  - {name: run,          type: u16}
  - {name: value_bytes,  type: u32}
  - {name: revision,     type: u64}
  - {name: crc,          type: u32}
record_header_bytes: 24
record_magic: 0xF9
record_reserved: 0xFF

types: {Put: 1, Delete: 2, RevisionMark: 3}
flags: {begins: 1, boot: 2}

mark:
  - {name: revision, type: u64}
fence:
  - {name: revision,       type: u64}
  - {name: void_sequence,  type: u32}
  - {name: void_offset,    type: u32}
  - {name: void_end,       type: u32}
  - {name: copies_crc,     type: u32}

# A board keeps its files in the journal too. The value of a file's record is one byte of `file_types`, followed by
# the file's content, or by a `file_place`: where it lies in the modules partition.
file_types: {content: 0, place: 1}
file_place:
  - {name: first_sector, type: u32}
  - {name: size,         type: u32}
  - {name: crc,          type: u32}
file_inline_bytes: 1024            # a longer file lies in the modules partition
modules_partition_bytes: 0x200000  # of k32node, and of partitions.csv
