// Finds the board's layout, and takes keys from the API and the console.
#include "drivers.hpp"

#include "kube32/generated/layouts.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/simulation.hpp"

namespace kube32::hardware {

namespace {

constexpr uint32_t pull_settle_us = 100, typing_poll_ms = 2;

struct Keystroke {
    uint32_t key;
    Bits modifiers;
};

// Removes the first code from `codes`, with its modifier prefix if it has one. A code that no key has stays.
std::optional<Keystroke> take_keystroke([[maybe_unused]] std::string_view &codes) {
    if constexpr (board::has_keyboard) {
        const uint32_t prefix = uint8_t(codes[0]) - modifier_prefix;
        Bits held = 0;
        if (prefix != 0 && prefix < 1u << std::size(modifier_keys) && codes.size() > 1) {
            for (uint32_t i = 0; i < std::size(modifier_keys); i++) {
                held |= contains(prefix, i) ? bit(modifier_keys[i]) : 0;
            }
            codes.remove_prefix(1);
        }
        for (const Bits needed : {Bits(0), bit(shift_key), bit(fn_key)}) {
            for (uint32_t key = 0; key < key_count; key++) {
                if (codes[0] != 0 && uint8_t(key_event(key, needed)) == uint8_t(codes[0])) {
                    codes.remove_prefix(1);
                    return Keystroke{key, needed | held};
                }
            }
        }
    }
    return std::nullopt;
}

Error check_keys(const Drivers &drivers, std::string_view codes) {
    if (!drivers.has(abi::Grant::keyboard)) {
        return Error::of(ErrorKind::refused, text::hardware::no_input, std::string_view("keyboard"));
    }
    while (!codes.empty()) {
        if (!take_keystroke(codes)) {
            return Error::of(ErrorKind::argument, text::hardware::bad_key, int(uint8_t(codes[0])));
        }
    }
    return drivers.is_held(abi::Grant::keyboard) ? Error()
                                                 : Error::of(ErrorKind::conflict, text::hardware::no_listener)
                                                       .with_cause(ErrorCause::no_listener);
}

} // namespace

std::string Board::saved_outputs() const {
    return drivers_->saved_outputs.lines();
}

int32_t Board::put_saved_output(std::string_view line) {
    return drivers_->saved_outputs.put(line);
}

const Layout *find_layout(std::string_view name) {
    for (const Layout &layout : layouts) {
        if (layout.name == name || (name == "generic" && layout.name.starts_with("devkit"))) {
            return &layout;
        }
    }
    return nullptr;
}

std::string layout_names() {
    std::string all;
    for (const Layout &layout : layouts) {
        all.append(all.empty() ? "" : ", ").append(layout.name);
    }
    return all;
}

const Layout &detect_variant(const Layout &board, Pins &pins) {
    for (const Layout &variant : layouts) {
        bool matches = board.detect == 0 && variant.detect != 0 && variant.label == board.label;
        for (uint32_t pin = 0; pin < pin_count && matches; pin++) {
            if (contains(variant.detect, pin)) {
                pins.set_mode(pin, PinMode::pull_down);
                pins.delay_us(pull_settle_us);
                matches = pins.read(pin);
                pins.set_mode(pin, PinMode::input);
            }
        }
        if (matches) {
            return variant;
        }
    }
    return board;
}

Board::Board(async::Loop &loop, const Layout &layout, const Seam &seam, std::function<NodeStatus()> status,
             Simulation *simulation)
    : drivers_(std::make_unique<Drivers>(loop, layout, seam, std::move(status), simulation)) {
    drivers_->start();
}

Board::~Board() = default;

const Layout &Board::layout() const {
    return drivers_->layout;
}

const Seam &Board::seam() const {
    return drivers_->seam;
}

Simulation *Board::simulation() const {
    return drivers_->simulation;
}

std::optional<int32_t> Board::battery_percent() const {
    return drivers_->battery_percent();
}

void Board::enforce_timeouts() {
    drivers_->gpio.enforce_timeouts();
}

bool Board::tolerates_pause(uint32_t ms) const {
    return !drivers_->gpio.has_timeout_within(ms) && !drivers_->has_open_uart();
}

Error Board::claim(const Request &request, Bits preferred, std::unique_ptr<Claim> &into) {
    drivers_->self_test_task.close();
    return drivers_->claim(request, preferred, into);
}

async::Task<void> Board::wait_for_change(uint32_t after) {
    if (after == drivers_->change) {
        co_await drivers_->changed.wait();
    }
}

void Board::note_change() {
    drivers_->note_change();
}

Error Board::queue_keys(std::string_view codes) {
    if (Error error = check_keys(*drivers_, codes)) {
        return error;
    }
    if (codes.size() > drivers_->keyboard.space()) {
        return Error::of(ErrorKind::conflict, text::hardware::queue_full);
    }
    if constexpr (board::has_keyboard) {
        while (!codes.empty()) {
            const Keystroke stroke = *take_keystroke(codes);
            drivers_->keyboard.push(key_event(stroke.key, stroke.modifiers));
        }
    }
    return {};
}

async::Task<Error> Board::type(std::string_view codes) {
    Drivers &drivers = *drivers_;
    Simulation *const models = drivers.simulation;
    const async::Turn::Taken turn = co_await drivers.typing.take();
    Error error = check_keys(drivers, codes);
    for (uint32_t polls = 0; !error;) {
        const bool is_busy = models != nullptr && (models->is_typing() || !drivers.keyboard.is_scanning());
        if (codes.empty() && (!is_busy || !drivers.is_held(abi::Grant::keyboard))) {
            break;
        }
        if (is_busy || drivers.keyboard.space() == 0) {
            co_await drivers.loop.sleep(typing_poll_ms);
            error = ++polls > key_wait_ms / typing_poll_ms
                        ? Error::of(ErrorKind::conflict, text::hardware::queue_full)
                    : codes.empty() ? Error()
                                    : check_keys(drivers, {});
            continue;
        }
        if constexpr (board::has_keyboard) {
            const Keystroke stroke = *take_keystroke(codes);
            if (models == nullptr) {
                drivers.keyboard.push(key_event(stroke.key, stroke.modifiers));
            } else {
                models->type(stroke.key, stroke.modifiers);
            }
        }
        polls = 0;
    }
    co_return error;
}

} // namespace kube32::hardware
