// The ST7789's start sequence, and drawing.
#include "display.hpp"

#include "gpio.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

constexpr uint8_t set_columns = 0x2A, set_rows = 0x2B, write_memory = 0x2C;
constexpr uint32_t reset_pulse_ms = 10, wake_ms = 130;
constexpr uint32_t band_yields = 8, band_timeout_ms = 200;

// Command, number of parameters, parameters. The values are M5Stack's for this panel.
// clang-format off
constexpr uint8_t power_script[] = {
    0xB2, 5, 0x0C, 0x0C, 0x00, 0x33, 0x33, // porch
    0xB7, 1, 0x35,                         // gate voltages
    0xBB, 1, 0x28,                         // VCOM
    0xC0, 1, 0x0C,                         // clears XBGR, which would invert the color order of 0x36
    0xC2, 2, 0x01, 0xFF, 0xC3, 1, 0x10, 0xC4, 1, 0x20, // VRH and VDV
    0xC6, 1, 0x0F,                         // 60 Hz
    0xD0, 2, 0xA4, 0xA1,                   // power
    0xB0, 2, 0x00, 0xC0,                   // high byte first
    0xE0, 14, 0xD0, 0x00, 0x02, 0x07, 0x0A, 0x28, 0x32, 0x44, 0x42, 0x06, 0x0E, 0x12, 0x14, 0x17, // gamma
    0xE1, 14, 0xD0, 0x00, 0x02, 0x07, 0x0A, 0x28, 0x31, 0x54, 0x47, 0x0E, 0x1C, 0x17, 0x1B, 0x1E,
    0x11, 0,                               // sleep out
};
constexpr uint8_t picture_script[] = {
    0x38, 0,       // idle mode off
    0x29, 0,       // display on
    0x21, 0,       // inversion on
    0x3A, 1, 0x55, // 16 bits per pixel
    0x36, 1, 0x6C, // landscape, BGR
};
// clang-format on

int32_t clipped(int64_t position, int32_t size) {
    return int32_t(std::clamp<int64_t>(position, 0, size));
}

int32_t set_window(PanelBus &bus, uint8_t command, int32_t first, int32_t end) {
    const uint8_t range[] = {uint8_t(first >> 8), uint8_t(first), uint8_t((end - 1) >> 8), uint8_t(end - 1)};
    return bus.command(command, range);
}

} // namespace

Drawing Drawing::rectangle(int32_t x, int32_t y, int32_t width, int32_t height, uint32_t color) {
    return {Kind::bar, x, y, width, height, uint16_t(color)};
}

Drawing Drawing::text(int32_t x, int32_t y, std::string_view text, uint32_t foreground, uint32_t background) {
    Drawing made = rectangle(x, y, int32_t(text.size() * cell_width), cell_height, background);
    made.kind = Kind::text;
    made.foreground = uint16_t(foreground);
    made.length = uint32_t(text.size());
    made.data = as_bytes(text).data();
    return made;
}

uint16_t Drawing::pixel(uint32_t column, uint32_t row) const {
    switch (kind) {
    case Kind::bar:
        return column < length ? foreground : background;
    case Kind::pixels:
        return load_le<uint16_t>(data + 2 * (row * uint32_t(width) + column));
    case Kind::indexed:
        return load_le<uint16_t>(palette + 2 * data[row * uint32_t(width) + column]);
    default:
        const uint32_t cell = column / cell_width;
        const uint32_t glyph = cell < length ? data[cell] - uint32_t(' ') : 0;
        const bool is_set = glyph < std::size(font) && row < std::size(font[0]) &&
                            (font[glyph][row] << column % cell_width & 0x10) != 0;
        return is_set ? foreground : background;
    }
}

int32_t Display::open() {
    band_ = seam_.panel->open(wiring_, 2 * size_t(width()) * cell_height);
    return error_ = band_.empty() ? int32_t(abi::K32_ERR_IO) : 0;
}

int32_t Display::send_commands(Bytes script) {
    int32_t error = error_;
    for (; !script.empty() && error == 0; script = script.subspan(2 + script[1])) {
        error = seam_.panel->command(script[0], script.subspan(2, script[1]));
    }
    return error;
}

async::Task<void> Display::start() {
    const async::Turn::Taken turn = co_await turn_.take();
    drive(*seam_.pins, wiring_.reset, false);
    co_await loop_.sleep(reset_pulse_ms);
    drive(*seam_.pins, wiring_.reset, true);
    co_await loop_.sleep(wake_ms);
    error_ = send_commands(power_script);
    co_await loop_.sleep(wake_ms);
    error_ = send_commands(picture_script);
    const Drawing black = Drawing::rectangle(0, 0, width(), height(), 0);
    co_await render(black);
}

async::Task<void> Display::clear() {
    co_await draw(Drawing::rectangle(0, 0, width(), height(), 0));
}

async::Task<int32_t> Display::draw(Drawing drawing) {
    const async::Turn::Taken turn = co_await turn_.take();
    const int32_t error = co_await render(drawing);
    co_return error;
}

async::Task<int32_t> Display::render(const Drawing &drawing) {
    const int32_t left = clipped(drawing.x, width()),
                  right = clipped(int64_t(drawing.x) + drawing.width, width());
    const int32_t bottom = clipped(int64_t(drawing.y) + drawing.height, height());
    int32_t top = left < right ? clipped(drawing.y, height()) : bottom;
    int32_t error = error_;
    while (error == 0) {
        error = co_await wait_until_sent(); // the first time, for the band of a cancelled drawing
        if (error != 0 || top >= bottom) {
            break;
        }
        const int32_t end = std::min(bottom, top + int32_t(band_.size() / 2) / (right - left));
        error = send_band(drawing, left, right, std::exchange(top, end), end);
    }
    version_++;
    co_return error;
}

int32_t Display::send_band(const Drawing &drawing, int32_t left, int32_t right, int32_t top, int32_t bottom) {
    uint8_t *out = band_.data();
    for (int32_t y = top; y < bottom; y++) {
        for (int32_t x = left; x < right; x++) {
            const uint16_t color = drawing.pixel(uint32_t(x - drawing.x), uint32_t(y - drawing.y));
            *out++ = uint8_t(color >> 8);
            *out++ = uint8_t(color);
        }
    }
    PanelBus &bus = *seam_.panel;
    int32_t error = set_window(bus, set_columns, wiring_.offset[0] + left, wiring_.offset[0] + right);
    error =
        error != 0 ? error : set_window(bus, set_rows, wiring_.offset[1] + top, wiring_.offset[1] + bottom);
    return error != 0 ? error : bus.send_band(write_memory, size_t(out - band_.data()));
}

// A glyph takes 20 us on the wire and a full band 0.8 ms, so it yields before it sleeps.
async::Task<int32_t> Display::wait_until_sent() {
    for (uint32_t polls = 0; seam_.panel->is_sending(); polls++) {
        if (polls < band_yields) {
            co_await loop_.turn_of_others();
        } else if (polls < band_yields + band_timeout_ms) {
            co_await loop_.sleep(1);
        } else {
            co_return abi::K32_ERR_IO;
        }
    }
    co_return 0;
}

} // namespace kube32::hardware
