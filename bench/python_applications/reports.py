import binascii
import json
import re
import struct

FIELD = re.compile(r"(\w+)=(\d+)")
for number in range(100):
    frame = binascii.b2a_base64(struct.pack(">HHi", number, 2 * number, -number)).decode().strip()
    report = json.loads(json.dumps({"frame": frame, "line": f"$ level={number};"}))
    total = int(FIELD.search(report["line"]).group(2)) + len(binascii.a2b_base64(report["frame"]))
print(total)
