import framebuf

pixels = bytearray(128 * 64 // 8)
screen = framebuf.FrameBuffer(pixels, 128, 64, framebuf.MONO_VLSB)
for frame in range(20):
    screen.fill(0)
    screen.text(f"CO2 {400 + frame} ppm", 0, 0)
    for x in range(0, 120, 8):
        screen.line(x, 20 + x * frame % 40, x + 8, 20 + (x + 8) * frame % 40, 1)
print(sum(pixels))
