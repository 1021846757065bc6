// Checks the ranges that the models index by. Conflicts between pins are the writer's job.
#include "layout_file.hpp"

#include "kube32/base/bytes.hpp"
#include "kube32/hardware/requests.hpp"
#include "kube32/json/packed.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"

#include <sys/stat.h>

namespace kube32::node {

namespace {

using hardware::Chip;

// Reads the fields of a layout, and remembers whether all were valid.
class LayoutReader {
  public:
    int64_t number(JsonView value, int64_t least, int64_t most) {
        const int64_t found = value.number(least - 1);
        const bool is_in_range = found >= least && found <= most;
        is_valid = is_valid && is_in_range;
        return is_in_range ? found : least;
    }

    hardware::Bits pin_set(JsonView list) {
        hardware::Bits found = 0;
        for (const JsonView each : list) {
            found |= hardware::bit(uint32_t(pin(each)));
        }
        return found;
    }

    void read_parts(JsonView parts, hardware::Layout &into) {
        if (const JsonView led = parts["led"]) {
            into.led = {chip(led, {"ws2812", Chip::ws2812}, {"gpio", Chip::gpio}), pin(led["pin"]),
                        led["active_low"].is("true")};
        }
        if (const JsonView display = parts["display"]) {
            into.display = {Chip::st7789,
                            spi(display),
                            pin(display["mosi"]),
                            pin(display["sclk"]),
                            pin(display["cs"]),
                            pin(display["dc"]),
                            pin(display["reset"]),
                            pin(display["backlight"]),
                            numbers<uint16_t, 2>(display["size"], 64, 320),
                            numbers<uint16_t, 2>(display["offset"], 0, 320)};
            const auto &size = into.display.size, &offset = into.display.offset;
            is_valid = is_valid && size[0] + offset[0] <= 320 && size[1] + offset[1] <= 240;
        }
        if (const JsonView keyboard = parts["keyboard"]) {
            into.keyboard.chip = chip(keyboard, {"matrix", Chip::matrix}, {"tca8418", Chip::tca8418});
            if (into.keyboard.chip == Chip::matrix) {
                into.keyboard.select = numbers<int8_t, 3>(keyboard["select"], 0, last_pin);
                into.keyboard.rows = numbers<int8_t, 7>(keyboard["rows"], 0, last_pin);
            } else {
                into.keyboard.interrupt = pin(keyboard["interrupt"]);
            }
        }
        if (const JsonView speaker = parts["speaker"]) {
            into.speaker = {chip(speaker, {"ns4168", Chip::ns4168}, {"es8311", Chip::es8311}),
                            pin(speaker["bclk"]), pin(speaker["data"]), pin(speaker["ws"])};
        }
        if (const JsonView bus = parts["internal_i2c"]) {
            into.internal_i2c = {pin(bus["sda"]), pin(bus["scl"])};
        }
        if (const JsonView sd = parts["sd"]) {
            into.sd = {spi(sd), pin(sd["mosi"]), pin(sd["sclk"]), pin(sd["cs"]), pin(sd["miso"])};
        }
        if (const JsonView infrared = parts["infrared"]) {
            into.infrared = {pin(infrared["pin"])};
        }
        if (const JsonView battery = parts["battery"]) {
            into.battery = {int8_t(number(battery["pin"], 1, hardware::adc_channels)),
                            int8_t(number(battery["factor"], 1, INT8_MAX))};
        }
    }

    bool is_valid = true;

  private:
    using NamedChip = std::pair<std::string_view, Chip>;
    static constexpr int64_t last_pin = hardware::pin_count - 1;

    int8_t pin(JsonView value) { return int8_t(number(value, 0, last_pin)); }
    int8_t spi(JsonView part) { return int8_t(number(part["spi"], 2, 3)); }

    Chip chip(JsonView part, NamedChip one, NamedChip other) {
        is_valid = is_valid && (part["chip"].is(one.first) || part["chip"].is(other.first));
        return part["chip"].is(one.first) ? one.second : other.second;
    }

    template <class Number, size_t count>
    std::array<Number, count> numbers(JsonView list, int64_t least, int64_t most) {
        std::array<Number, count> found{};
        size_t seen = 0;
        for (const JsonView each : list) {
            found[seen++ % count] = Number(number(each, least, most));
        }
        is_valid = is_valid && seen == count;
        return found;
    }
};

} // namespace

Result<const hardware::Layout *> LayoutFile::read(const std::string &path, std::string_view name) {
    constexpr off_t most_bytes = 1 << 20;
    const heap::OffBoard machine; // a chip has its layout in flash
    const auto invalid = [&path] {
        return Error(ErrorKind::argument,
                     "--hardware-file: " + path + " is not a valid hardware layout file");
    };
    if (struct stat facts{};
        stat(path.c_str(), &facts) == 0 && (!S_ISREG(facts.st_mode) || facts.st_size > most_bytes)) {
        return invalid();
    }
    auto content = platform::read_file(path);
    if (!content) {
        return content.take_error();
    }
    PackedJson json;
    if (PackedJson::parse(as_text(*content), json) || !json.root()["layouts"]) {
        return invalid();
    }
    const JsonView found = json.root()["layouts"][name];
    if (!found) {
        return static_cast<const hardware::Layout *>(nullptr);
    }
    LayoutReader reader;
    layout_.name = name_ = name;
    layout_.label = label_ = found["label"].text();
    layout_.offer = offer_ = found["offer"].text();
    layout_.capabilities = capabilities_ = found["capabilities"].text();
    for (const JsonView resource : found["capacity"]) {
        resource_names_.push_back(resource["name"].text());
        capacity_.push_back({{}, int8_t(reader.number(resource["count"], -1, INT8_MAX))});
    }
    for (size_t i = 0; i < capacity_.size(); i++) {
        capacity_[i].name = resource_names_[i];
    }
    layout_.capacity = capacity_;
    layout_.free = reader.pin_set(found["free"]);
    layout_.input = reader.pin_set(found["input"]);
    layout_.pulled_up = reader.pin_set(found["pulled_up"]);
    reader.read_parts(found["parts"], layout_);
    if (!reader.is_valid || offer_.empty()) {
        return invalid();
    }
    return static_cast<const hardware::Layout *>(&layout_);
}

} // namespace kube32::node
