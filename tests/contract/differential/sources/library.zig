//! Hash maps, sorting, formatting, parsing and hashing from the Zig library, combined into one result.
const std = @import("std");

var heap: [16384]u8 = undefined;

fn work(seed: u32) !u64 {
    var arena = std.heap.FixedBufferAllocator.init(&heap);
    var generator = std.Random.DefaultPrng.init(seed);
    const random = generator.random();
    var sums: std.AutoHashMapUnmanaged(u64, i64) = .empty;
    var values: [24]f64 = undefined;
    for (&values) |*value| {
        value.* = @sin(random.float(f64) * 100) * @exp(random.float(f64) * 30);
        const entry = try sums.getOrPutValue(arena.allocator(), random.uintLessThan(u64, values.len), 0);
        entry.value_ptr.* +%= random.int(i64);
    }
    std.sort.heap(f64, &values, {}, std.sort.asc(f64));
    var hash = std.hash.Wyhash.init(seed);
    var text: [200]u8 = undefined;
    for (values, 0..) |value, index| {
        const parsed = try std.fmt.parseFloat(f64, try std.fmt.bufPrint(&text, "{e}", .{value}));
        const wide = @divTrunc(@as(i128, sums.get(index) orelse -1) * random.int(i64), 1_000_003);
        hash.update(try std.fmt.bufPrint(&text, "{d:.4} {d}", .{ parsed, wide }));
    }
    return hash.final();
}

export fn run(seed: u32) u64 {
    return work(seed) catch @trap();
}
