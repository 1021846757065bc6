"""The programs of test_real_peers.py, which puts their upper-case constants before them."""

MQTT_CLIENTS = {
    "plain": """
def client_of(password):
    return MQTTClient("pod", "127.0.0.1", PORT, USER, password)
""",
    "context": """
import ssl
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.verify_mode = ssl.CERT_REQUIRED
context.load_verify_locations(cadata=ROOT)
def client_of(password):
    return MQTTClient("pod", "localhost", PORT, USER, password, ssl=context)
""",
    "parameters": """
def client_of(password):
    options = {"cert_reqs": 2, "cadata": ROOT, "server_hostname": "localhost"}
    return MQTTClient("pod", "localhost", PORT, USER, password, ssl=True, ssl_params=options)
""",
}
MQTT_ECHO = """
import time
from umqtt.simple import MQTTException
try:
    client_of("wrong").connect()
except MQTTException as error:
    print("refused:", error)
client = client_of(PASSWORD)
client.set_callback(lambda topic, message: client.publish(b"out" + topic[2:], message, True, 1))
client.set_last_will("will", "gone", True, 1)
client.connect()
client.subscribe("in/#", 1)
print("subscribed")
while True:
    client.ping()
    client.wait_msg()
    client.check_msg()
    time.sleep_ms(50)
"""
MQTT_UNTRUSTED = """
try:
    client_of(PASSWORD).connect()
except ValueError as error:
    print(error)
"""
MQTT_ROBUST = """
import time
client = client_of(PASSWORD)
client.DELAY = 0.1
client.connect()
print("connected")
for count in range(10**6):
    client.publish("count", str(count), qos=1)
    time.sleep_ms(50)
"""

REDIRECTS = """
import requests
response = requests.get(SECURE + "/echo", auth=("a", "b"), headers={b"X-Room": b"hall"}, timeout=60)
print(response.status_code, response.reason, response.headers["x-room"], response.json())
for path in ("302?to=here", "307?to=here", "308?to=secure"):
    print(requests.post(PLAIN + "/moved/" + path, data=bytes(5000), auth=("a", "b"), timeout=60).json())
response = requests.get(PLAIN + "/moved/302?to=here", allow_redirects=False, timeout=60)
print(response.status_code, response.headers["Location"])
response = requests.head(PLAIN + "/data/1234", timeout=60)
print(response.headers["Content-Length"], response.content)
response = requests.get(PLAIN + "/absent", timeout=60)
print(response.status_code, response.ok)
print("done")
"""
LARGE_BODIES = """
import hashlib, requests
print(hashlib.sha256(requests.get(SITE + "/data/16384", allow_redirects=True, timeout=60).content).digest().hex())
response, digest = requests.get(SITE + "/data/300000", stream=True, timeout=60), hashlib.sha256()
while part := response.raw.read(1000):
    digest.update(part)
response.close()
print(digest.digest().hex())
for path in ("/data/300000", "/endless"):
    try:
        requests.get(SITE + path, max_bytes=3000, timeout=60)
    except OSError as error:
        print(error.errno)
print("done")
"""
OTHER_ARGUMENTS = """
import requests
def attempt(url, **options):
    try:
        return requests.get(url, **options).status_code
    except OSError as error:
        return error.errno
print(requests.post(PLAIN + "/echo?t=21°C&k=" + "k" * 3000, data=(bytes(1000) for _ in range(100))).json())
print(attempt(UNTRUSTED), attempt(UNTRUSTED, verify=False), attempt(UNTRUSTED, verify="root.pem"))
print(attempt(SECURE + "/echo", verify="root.pem"), attempt(PLAIN + "/moved/307?to=api"))
print("done")
"""

# RFC 6455, for messages of one frame below 64 KiB.
WEBSOCKET_SERVER = r"""
import asyncio, binascii, hashlib

async def accept(reader, writer):
    while line := (await reader.readline()).strip():
        if line.lower().startswith(b"sec-websocket-key:"):
            key = line.split()[1] + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
    proof = binascii.b2a_base64(hashlib.sha1(key).digest()).strip()
    writer.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n")
    await writer.awrite(b"Sec-WebSocket-Accept: " + proof + b"\r\n\r\n")

async def serve(reader, writer):
    await accept(reader, writer)
    kind = 0
    while kind != 0x88:
        kind, length = await reader.readexactly(2)
        head = bytes([kind, length & 127])
        if head[1] == 126:
            head += await reader.readexactly(2)
        mask = await reader.readexactly(4)
        data = bytearray(await reader.readexactly(int.from_bytes(head[2:] or head[1:], "big")))
        for at in range(len(data)):
            data[at] ^= mask[at & 3]
        await writer.awrite(head + bytes(data).upper())
    await writer.wait_closed()

async def main():
    server = await asyncio.start_server(serve, "0.0.0.0", PORT)
    print("listening")
    await server.wait_closed()

asyncio.run(main())
"""
KEEPING_SERVER = """
import socket
server = socket.socket()
server.bind(("", PORT))
server.listen(2)
print("listening")
client = None
for count in range(1, 10**6):
    newer, _ = server.accept()
    if client:
        client.close()
    client = newer
    client.send(str(count))
"""
