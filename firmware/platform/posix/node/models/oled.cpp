// SSD1306 and SH1106. As in host/kube32/hardware/sensors/oled.py, which describes their behavior.
#include "sensor.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/hardware/simulation.hpp"

#include <algorithm>

namespace kube32::hardware::models {

namespace {

class Oled final : public I2cSensor {
  public:
    explicit Oled(bool is_sh1106)
        : I2cSensor(0), is_sh1106_(is_sh1106), segments_(is_sh1106 ? 132 : 128),
          ram_(size_t(pages) * segments_), last_column_(segments_ - 1) {
        for (size_t i = 0; i < ram_.size(); i++) {
            ram_[i] = uint8_t(167 * i + i / 7);
        }
        settings_[mode] = by_page;
        settings_[pump] = 0x10;
        settings_[converter] = 0x8B;
        settings_[multiplex] = rows - 1;
        settings_[com_pins] = 0x12;
    }

    void describe(const PartValues &values, bool is_powered, JsonText &state) const override {
        const auto given = values.find("height");
        const uint32_t height = given == values.end() || given->second.value <= 32 ? 32 : rows;
        std::vector<uint8_t> pixels(size_t(height) * oled_width / 8);
        for (uint32_t y = 0; y < height && is_powered; y++) {
            const std::optional<uint32_t> row = ram_row(y, height);
            for (uint32_t x = 0; row && x < oled_width; x++) {
                const uint8_t byte = ram_[*row / 8 * segments_ + (segments_ + oled_width) / 2 - 1 - x];
                const int is_lit = ((byte >> *row % 8 & 1) ^ settings_[inverse]) | settings_[all_on];
                pixels[(y * oled_width + x) / 8] |= uint8_t(is_lit << (7 - x % 8));
            }
        }
        state.begin("screen");
        put_number(state, "width", oled_width);
        put_number(state, "height", height);
        state.put("pixels", hex(pixels));
        state.json.end_object();
    }

  private:
    static constexpr uint32_t pages = 8, rows = 64;
    static constexpr uint8_t is_single = 0x80, is_data = 0x40; // the bits of a control byte
    static constexpr uint8_t horizontal = 0, vertical = 1, by_page = 2;
    static constexpr uint8_t mode = 0x20, columns = 0x21, page_range = 0x22, pump = 0x8D, multiplex = 0xA8,
                             converter = 0xAD, offset = 0xD3, com_pins = 0xDA;
    // Commands whose low bits are their argument.
    static constexpr uint8_t start_line = 0x40, remap = 0xA0, all_on = 0xA4, inverse = 0xA6, on = 0xAE,
                             page = 0xB0, reverse = 0xC0, nop = 0xE3;

    int32_t write(Bytes out) override {
        std::optional<uint8_t> control;
        for (const uint8_t byte : out) {
            if (!control) {
                if ((byte & ~(is_single | is_data)) != 0) {
                    return abi::K32_ERR_IO;
                }
                control = byte;
                continue;
            }
            if ((*control & is_data) != 0) {
                store(byte);
            } else if (!command(byte)) {
                return abi::K32_ERR_IO;
            }
            if ((*control & is_single) != 0) {
                control.reset();
            }
        }
        return 0;
    }

    int32_t read(MutableBytes) override { return abi::K32_ERR_IO; }

    // Nothing for an unknown command, and for one whose low bits are its argument.
    std::optional<size_t> argument_count(uint8_t code) const {
        const auto is_among = [code](std::initializer_list<uint8_t> codes) {
            return std::ranges::find(codes, code) != codes.end();
        };
        // On an SSD1306, `converter` selects the reference current.
        if (is_among({0x81, converter, multiplex, offset, 0xD5, 0xD9, com_pins, 0xDB}) ||
            (!is_sh1106_ && is_among({mode, pump}))) {
            return 1;
        }
        if (!is_sh1106_ && is_among({columns, page_range})) {
            return 2;
        }
        return (is_sh1106_ ? (code & ~3) == 0x30 : code == 0x2E) ? std::optional<size_t>(0) : std::nullopt;
    }

    bool set_low_bits(uint8_t code) {
        constexpr std::pair<uint8_t, uint8_t> known[] = {{start_line, 0x3F}, {remap, 1}, {all_on, 1},
                                                         {inverse, 1},       {on, 1},    {page, 7},
                                                         {reverse, 8},       {nop, 0}};
        for (const auto &[base, bits] : known) {
            if ((code & ~bits) == base) {
                settings_[base] = uint8_t(code & bits);
                return true;
            }
        }
        return false;
    }

    // Whether the chip has this command.
    bool command(uint8_t byte) {
        pending_.push_back(byte);
        const uint8_t code = pending_[0];
        const std::optional<size_t> wanted = argument_count(code);
        if (wanted && pending_.size() <= *wanted) {
            return true;
        }
        const std::vector<uint8_t> bytes = std::exchange(pending_, {});
        if (code < 0x10) {
            column_ = (column_ & 0xF0) | code;
        } else if (code < 0x20) {
            column_ = (column_ & 0x0F) | (code & 0x0Fu) << 4;
        } else if (!wanted) {
            return set_low_bits(code);
        } else if (code == columns) {
            column_ = first_column_ = bytes[1] & 0x7Fu;
            last_column_ = bytes[2] & 0x7Fu;
        } else if (code == page_range) {
            settings_[page] = first_page_ = bytes[1] & 7;
            last_page_ = bytes[2] & 7;
        } else {
            settings_[code] = byte;
        }
        return true;
    }

    void store(uint8_t byte) {
        if (column_ < segments_) {
            ram_[settings_[page] * segments_ + (settings_[remap] != 0 ? segments_ - 1 - column_ : column_)] =
                byte;
        }
        const int order = settings_[mode] & 3;
        const bool ends_row = column_ >= last_column_, ends_column = settings_[page] >= last_page_;
        if (order != vertical || ends_column) {
            column_ = ends_row ? first_column_ : column_ + 1;
        }
        if (order == vertical || (order == horizontal && ends_row)) {
            settings_[page] = ends_column ? first_page_ : uint8_t(settings_[page] + 1);
        }
    }

    std::optional<uint32_t> ram_row(uint32_t y, uint32_t height) const {
        const uint32_t row = height - 1 - y, last = settings_[multiplex] % rows;
        const uint32_t pad = (height == rows ? row / 2 + row % 2 * 32 : row) ^ (settings_[com_pins] & 0x20u);
        const uint32_t common = (settings_[com_pins] & 0x10) != 0 ? pad % 32 * 2 + pad / 32 : pad;
        const bool has_voltage = (is_sh1106_ ? settings_[converter] & 1 : settings_[pump] & 4) != 0;
        if (common > last || settings_[on] == 0 || !has_voltage) {
            return std::nullopt;
        }
        const uint32_t line = settings_[reverse] != 0 ? last - common : common;
        return (line + settings_[start_line] + settings_[offset]) % rows;
    }

    const bool is_sh1106_;
    const uint32_t segments_;
    std::vector<uint8_t> ram_, pending_;
    Registers settings_{}; // by command
    uint32_t column_ = 0, first_column_ = 0, last_column_;
    uint8_t first_page_ = 0, last_page_ = pages - 1;
};

} // namespace

std::shared_ptr<I2cSensor> make_oled(std::string_view model) {
    return std::make_shared<Oled>(model == "sh1106");
}

} // namespace kube32::hardware::models
