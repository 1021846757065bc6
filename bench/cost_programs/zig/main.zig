//! The standard library, with 64-bit integers: encodes keys in Base64, hashes and sorts them, and prints the result.
//! It responds with its microseconds and its checksum.

const std = @import("std");
const kube32 = @import("kube32.zig");

fn keys() u32 {
    var generator = std.Random.DefaultPrng.init(7);
    var hashes: [256]u64 = undefined;
    var checksum: u32 = 0;
    for (0..6) |_| {
        for (&hashes) |*hash| {
            var key: [24]u8 = undefined;
            generator.random().bytes(&key);
            var encoded: [32]u8 = undefined;
            hash.* = std.hash.Wyhash.hash(0, std.base64.standard.Encoder.encode(&encoded, &key));
        }
        std.mem.sortUnstable(u64, &hashes, {}, std.sort.asc(u64));
        for (hashes) |hash| {
            var buffer: [16]u8 = undefined;
            const text = std.fmt.bufPrint(&buffer, "{x}", .{hash}) catch unreachable;
            checksum = checksum *% 31 +% text[1];
        }
    }
    return checksum;
}

export fn k32_handle(_: [*]const u8, _: u32) i32 {
    const begun = kube32.esp32_get_time_us();
    const checksum = keys();
    const taken = kube32.esp32_get_time_us() - begun;
    var buffer: [32]u8 = undefined;
    kube32.respond(200, "text/plain", std.fmt.bufPrint(&buffer, "{d} {d}", .{ taken, checksum }) catch unreachable);
    return 200;
}
