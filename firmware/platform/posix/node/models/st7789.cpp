// Commands, the frame memory, and the glass.
#include "st7789.hpp"

#include "kube32/formats/crc32.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::hardware::models {

namespace {

constexpr uint8_t madctl_my = 0x80, madctl_mx = 0x40, madctl_mv = 0x20, madctl_bgr = 0x08,
                  lcmctrl_xbgr = 0x20;
// The glass covers sources 52 to 186 and gates 40 to 279.
constexpr uint32_t top_source = 186, left_gate = 40;

size_t parameter_count(uint8_t code) {
    switch (code) {
    case 0x10:
    case 0x11:
    case 0x13:
    case 0x20:
    case 0x21:
    case 0x28:
    case 0x29:
    case 0x38:
        return 0;
    case 0x36:
    case 0x3A:
    case 0xB7:
    case 0xBB:
    case 0xC0:
    case 0xC3:
    case 0xC4:
    case 0xC6:
        return 1;
    case 0xB0:
    case 0xC2:
    case 0xD0:
        return 2;
    case 0x2A:
    case 0x2B:
        return 4;
    case 0xB2:
        return 5;
    default:
        return code == 0xE0 || code == 0xE1 ? 14 : SIZE_MAX;
    }
}

} // namespace

MutableBytes St7789::open(const Layout::Display &wiring, size_t band_bytes) {
    for (const int8_t pin : {wiring.mosi, wiring.sclk, wiring.cs, wiring.dc}) {
        wires_.attach(pin, "SPI");
    }
    driver_ = driver_memory(band_bytes + 2048);
    return band_ = {static_cast<uint8_t *>(driver_.get()), driver_ ? band_bytes : 0};
}

bool St7789::accepts_commands() {
    const uint64_t now_ms = platform::boot_ms(),
                   reset_ms = wires_.pins[size_t(wires_.layout.display.reset)].rose_ms;
    const char *fault = !sending_.empty() ? "ST7789: a command was sent during a pixel transfer"
                        : reset_ms == 0 || now_ms < reset_ms + 120
                            ? "ST7789: a command was sent before a reset or within 120 ms of it"
                        : now_ms < awake_since_ms_.value_or(0) + 5
                            ? "ST7789: a command was sent within 5 ms of SLPOUT"
                            : nullptr;
    if (fault != nullptr) {
        wires_.warn(fault);
    }
    return fault == nullptr;
}

int32_t St7789::command(uint8_t code, Bytes parameters) {
    if (!accepts_commands()) {
        return 0; // SPI has no acknowledgement
    }
    if (parameters.size() != parameter_count(code)) {
        wires_.warn("ST7789: command " + decimal(code) + " is unknown or has wrong parameters");
    } else if (code == 0x10 || code == 0x11) {
        awake_since_ms_ = code == 0x11 ? std::optional(platform::boot_ms()) : std::nullopt;
    } else if (code == 0x20 || code == 0x21) {
        is_inverted_ = code == 0x21;
    } else if (code == 0x28 || code == 0x29) {
        is_on_ = code == 0x29;
    } else if (code == 0x2A || code == 0x2B) {
        (code == 0x2A ? columns_ : rows_) = {parameters[0] * 256u + parameters[1],
                                             parameters[2] * 256u + parameters[3]};
    } else if (code == 0x36 || code == 0x3A || code == 0xC0) {
        (code == 0x36 ? madctl_ : code == 0x3A ? colmod_ : lcmctrl_) = parameters[0];
    } else if (code == 0xB0) {
        is_little_endian_ = (parameters[1] & 0x08) != 0;
    }
    return 0;
}

int32_t St7789::send_band(uint8_t code, size_t bytes) {
    if (code != 0x2C || bytes > band_.size() || (colmod_ & 7) != 5) {
        wires_.warn("ST7789: pixel data needs RAMWR and 16-bit COLMOD, and must fit the buffer");
    } else if (accepts_commands()) {
        sending_ = band_.first(bytes);
        checksum_ = crc32(sending_);
        polls_ = 0;
    }
    return 0;
}

bool St7789::is_sending() {
    if (!sending_.empty() && !is_stuck && polls_++ != 0) {
        if (crc32(sending_) != checksum_) {
            wires_.warn("ST7789: the pixel buffer changed during its transfer");
        }
        store(std::exchange(sending_, {}));
    }
    return !sending_.empty();
}

void St7789::store(Bytes pixels) {
    const bool is_turned = (madctl_ & madctl_mv) != 0;
    const uint32_t width = columns_[1] - columns_[0] + 1;
    if (columns_[0] > columns_[1] || rows_[0] > rows_[1] || columns_[1] >= (is_turned ? gates : sources) ||
        rows_[1] >= (is_turned ? sources : gates) || pixels.size() > 2 * width * (rows_[1] - rows_[0] + 1)) {
        wires_.warn("ST7789: the window is outside display RAM or too small for the data");
        return;
    }
    const uint8_t *next = pixels.data();
    for (uint32_t i = 0, count = uint32_t(pixels.size() / 2); i < count; i++, next += 2) {
        const uint32_t column = columns_[0] + i % width, row = rows_[0] + i / width;
        const uint32_t source = is_turned ? row : column, gate = is_turned ? column : row;
        memory_[((madctl_ & madctl_my) != 0 ? gates - 1 - gate : gate) * sources +
                ((madctl_ & madctl_mx) != 0 ? sources - 1 - source : source)] =
            uint16_t(next[is_little_endian_] << 8 | next[!is_little_endian_]);
    }
}

// An IPS glass is inverted, and this one has its red and blue sources exchanged.
uint16_t St7789::pixel(uint32_t x, uint32_t y) const {
    if (!is_on_ || !awake_since_ms_ || !wires_.drives_high(wires_.layout.display.backlight)) {
        return 0;
    }
    const uint16_t color =
        memory_.at((left_gate + x) * sources + top_source - y) ^ (is_inverted_ ? 0 : 0xFFFF);
    const bool is_bgr = ((madctl_ & madctl_bgr) != 0) != ((lcmctrl_ & lcmctrl_xbgr) != 0);
    return is_bgr ? color : uint16_t(color << 11 | (color & 0x07E0) | color >> 11);
}

} // namespace kube32::hardware::models
