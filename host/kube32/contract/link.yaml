# The USB link: byte streams in frames on a board's console, below TLS (docs/reference/console.md).
#
# A frame is `start`, the escaped body and `end`. The body is the header, the payload and the CRC-32 of both.
# Numbers are little-endian. Console text travels between frames.
version: 1
marks: {start: 0xF8, end: 0xF9, escape: 0xFA, mask: 0x55}
# Sent as `escape` and the byte XOR `mask`: the marks, the first letters of K32_CMD and IMPROV, CR, LF, and the
# delimiter of the ROM loader. So no part of a frame can be a command, wherever the receiver starts to read.
escaped: [0xF8, 0xF9, 0xFA, 0x4B, 0x49, 0x0D, 0x0A, 0xC0]
header:
  - {name: type, type: u8}
  - {name: session, type: u16}   # chosen by the computer
  - {name: round, type: u8}      # how often the sender has gone back to repeat frames
  - {name: sequence, type: u8}   # of this frame; if its type has none, of the sender's next one
  - {name: ack, type: u8}        # the sequence number that the sender expects
  - {name: stream, type: u16}    # odd if the computer opened it
types:
  hello: 1     # to the board: u8 version, u32 baud rate, u32 Unix seconds
  welcome: 2   # to the computer: u8 version, u32 baud rate (0 if the port has none)
  bye: 3
  ack: 4
  poll: 5      # asks for an ack
  again: 6     # a frame is missing; `stream` is the round in which that was seen
  # These have sequence numbers, and are repeated until they are acknowledged.
  open: 16     # u16 port; from the board also u8 purpose and the host
  accept: 17
  data: 18
  credit: 19   # u16 bytes
  end: 20      # from the computer: no more data. From the board: the stream is closed
  reset: 21
  ports: 22    # to the computer: every u16 port on which the board listens
  time: 23     # to the board: u32 Unix seconds
purposes: {other: 0, kubelet: 1}
limits:
  payload_bytes: 496           # escaped, a whole frame still fits the USB driver's 1,024 bytes
  window_bytes: 1792           # unacknowledged encoded bytes to the board, whose receive rings hold 2,048
  window_frames: 100
  board_credit_bytes: 1536     # unread bytes of one stream on the board
  computer_credit_bytes: 4096
  streams: 48
  poll_ms: 100                 # silence after which a sender with unacknowledged frames polls
  keepalive_ms: 500
  beacon_ms: 1000
  silence_ms: 20000            # ends a session
  console_baud: 115200
  fastest_baud: 921600
names:
  kind: usb
  address: 127.0.0.1
  annotation: kube32.io/link   # of a linked Node; its value is `kind`
  beacon: "K32_WAITING:run kube32-build link start"   # a line of text, while there is no session
default_ports: {kubelet: 17000, api: 16443, ingress: 18080}
