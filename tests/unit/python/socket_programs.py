"""Web servers in the style of MicroPython's tutorials, and functions for tests of the socket library."""

PRELUDE = """
import errno, select, socket, time

def attempt(function, *arguments):
    try:
        print(function(*arguments))
    except OSError as error:
        print(errno.errorcode.get(error.errno, error.errno))

def connected():
    s = socket.socket()
    s.connect(("db.example", 5432))
    return s

def listening(port=80):
    s = socket.socket()
    s.bind(("", port))
    s.listen()
    return s
"""

# Each page is the number of requests so far.
BLOCKING_SERVER = r"""
    import socket

    address = socket.getaddrinfo("0.0.0.0", 80)[0][-1]
    server = socket.socket()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind(address)
    server.listen(1)
    count = 0
    while True:
        client, address = server.accept()
        lines = client.makefile("rwb", 0)
        while True:
            line = lines.readline()
            if not line or line == b"\r\n":
                break
        count += 1
        client.send("HTTP/1.0 200 OK\r\n\r\n")
        client.sendall(str(count))
        client.close()
"""

ASYNCIO_SERVER = r"""
    import asyncio

    count = 0

    async def serve(reader, writer):
        global count
        while await reader.readline() != b"\r\n":
            pass
        writer.write("HTTP/1.0 200 OK\r\n\r\n")
        await writer.drain()
        count += 1
        writer.write(str(count))
        await writer.drain()
        await writer.wait_closed()

    async def main():
        server = await asyncio.start_server(serve, "0.0.0.0", 80)
        await server.wait_closed()

    asyncio.run(main())
"""

SERVERS = {"socket": BLOCKING_SERVER, "asyncio": ASYNCIO_SERVER}
