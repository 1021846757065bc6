//! Echoes what a TLS server and the sender of a datagram send.
const kube32 = @import("kube32.zig");

const client = kube32.Socket{ .id = 1 };
const sender = kube32.Socket{ .id = 2 };

fn echo(socket: kube32.Socket) kube32.Error!void {
    var buffer: [16]u8 = undefined;
    if (try socket.isReadable() and try socket.isWritable()) _ = try socket.send(try socket.receive(&buffer));
}

export fn k32_init() i32 {
    client.connect("db.example", 5432, .tcp) catch return -1;
    client.startTls("db.example", "") catch return -1;
    return 0;
}

export fn k32_tick(_: u32) i32 {
    sender.accept(7, .udp) catch {};
    echo(sender) catch {};
    echo(client) catch |failure| if (failure == error.Connreset) {
        client.close() catch return 0;
        kube32.log("closed");
    };
    return 0;
}
