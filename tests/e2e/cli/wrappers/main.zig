//! Uses the wrappers that no template uses. test.yaml has the expected results.
const std = @import("std");
const kube32 = @import("kube32.zig");
const display = kube32.display;

fn code(result: anytype) i32 {
    _ = result catch |failure| return switch (failure) {
        error.Perm => -1,
        error.Noent => -2,
        error.Inval => -22,
        else => -999,
    };
    return 0;
}

fn run(out: []u8) ![]const u8 {
    const part: kube32.I2c = .{ .bus = 0, .address = 0x20 };
    const pin: kube32.Pin = .{ .number = 3 };
    var body: [1024]u8 = undefined;
    var read: [2]u8 = undefined;
    const missing = code(kube32.httpCall("GET", "http://missing/", "", "", &body));
    const response = try kube32.httpCall("GET", "http://kubernetes.default.svc/healthz", "", "", &body);
    try part.write(&.{ 5, 42, 43 });
    try part.write(&.{5});
    try part.read(&read);
    try pin.open(.output);
    const pins = .{ code(pin.pwm(50, 100)), code(pin.write(true)), code((kube32.Pin{ .number = 4 }).write(true)) };
    const key = kube32.readKey() orelse return error.NoKey;
    const held = @as(u32, if (key.alt) 1000 else 0) + @as(u32, if (key.shift) 10000 else 0);
    try display.text(-360, 0, "............................................................long line", display.white, 0);
    const pixels = [_]u16{ display.rgb(255, 0, 0), display.rgb(0, 255, 0), display.rgb(0, 0, 255), display.white };
    const uneven = code(display.bitmap(0, 20, 3, &pixels));
    try display.bitmap(0, 20, 2, &pixels);
    const wire: kube32.Pin = .{ .number = 5 };
    var rom: [8]u8 = undefined;
    var pulses: [4]u16 = undefined;
    try wire.oneWire(&.{0x33}, &rom);
    const presence = (try wire.capture(500, 600, 1000, &pulses))[2];
    const values = .{ response.status, response.body, missing, read[1], pins[0], pins[1], pins[2], key.code + held, uneven, rom[0], presence };
    return std.fmt.bufPrint(out, "{d} {s}{d} {d} {d} {d} {d} {d} {d} {d} {d} ", values);
}

var buffer: [5002]u8 = undefined;

fn useStorageAndDevices(out: []u8) ![]const u8 {
    const count = (try kube32.state.load(u32) orelse 0) + 1;
    try kube32.state.save(u32, count);
    try kube32.files.write("notes", buffer[0..5000]);
    try kube32.files.append("notes", "bc");
    const content = try kube32.files.read("notes", &buffer);
    try kube32.files.makeDir("old");
    try kube32.files.rename("notes", "old/notes");
    var name: [16]u8 = undefined;
    const first = try kube32.files.next("old", "", &name) orelse @trap();
    if (first.len != 5 or try kube32.files.next("old", first, &name) != null) @trap();
    if (!kube32.files.hasDirectories() or try kube32.files.sizeOf("old/notes") != 5002 or try kube32.files.freeBytes("") == 0) @trap();
    try kube32.files.remove("old/notes");
    try kube32.files.remove("old");
    const lamp: kube32.Device = .{ .name = "lamp" };
    const limit: kube32.Device = .{ .name = "limit" };
    try lamp.set(false);
    try lamp.onFor(600050);
    try limit.setValue(-2.5);
    const event = try kube32.Device.parse("{\"device\": \"t\", \"readings\": {\"tag\": \"t\", \"t\" : 12.75}}", "t");
    try display.scaledText(3, 60, "Zürich 7°C€ÿ", 3, display.white, 0);
    const file = .{ count, content.len, content[5001], code(kube32.files.read("notes", &buffer)) };
    const devices = .{ try lamp.read("on"), 10 * try limit.read("value"), code(lamp.act("{}")), 100 * event };
    return std.fmt.bufPrint(out, "{d} {d} {d} {d} {d} {d} {d} {d} ", file ++ devices);
}

export fn k32_handle(request: [*]const u8, _: u32) i32 {
    var out: [256]u8 = undefined;
    const result = if (request[0] == 'P') useStorageAndDevices(&out) else run(&out);
    kube32.respond(200, "text/plain", result catch |failure| @errorName(failure));
    return 200;
}
