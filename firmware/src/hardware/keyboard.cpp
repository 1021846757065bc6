// Keys are numbered row by row from the top left.
#include "keyboard.hpp"

#include "gpio.hpp"

namespace kube32::hardware {

namespace {

constexpr uint32_t scan_ms = 10, settle_us = 10, controller_retry_ms = 1000;

constexpr int8_t tca8418_address = 0x34;
constexpr uint32_t tca8418_fifo = 10;
constexpr uint8_t tca8418_setup[] = {0x1D, 0x7F, 0x1E, 0xFF, 0x01, 0x01}; // 7 rows, 8 columns, key interrupt
constexpr uint8_t tca8418_next_event[] = {0x04};
constexpr uint8_t tca8418_acknowledge[] = {0x02, 0x01};

} // namespace

uint16_t key_event(uint32_t key, Bits down) {
    const size_t special = contains(down, fn_key) ? fn_keys.find(plain_keys[key]) : fn_keys.npos;
    uint32_t event = uint8_t(contains(down, shift_key) ? shifted_keys[key] : plain_keys[key]);
    if (special != fn_keys.npos) {
        const size_t arrow = arrow_letters.find(fn_codes[special]);
        event = arrow != arrow_letters.npos ? uint32_t(abi::K32_KEY_UP + arrow) : uint8_t(fn_codes[special]);
    }
    for (uint32_t i = 0; event != 0 && i < std::size(modifier_keys); i++) {
        event |= contains(down, modifier_keys[i]) ? uint32_t(abi::K32_MOD_SHIFT) << i : 0;
    }
    return uint16_t(event);
}

void Keyboard::push(uint16_t event) {
    if (event != 0 && space() != 0) {
        queue_[(first_ + count_++) % key_queue] = event;
    }
}

void Keyboard::skip_to(uint16_t event) {
    uint32_t before = 0;
    while (before < count_ && queue_[(first_ + before) % key_queue] != event) {
        before++;
    }
    if (before < count_ || space() == 0) {
        first_ += before;
        count_ -= before;
    }
}

int32_t Keyboard::pop_event() {
    if (count_ == 0) {
        return abi::K32_ERR_AGAIN;
    }
    count_--;
    return queue_[first_++ % key_queue];
}

int32_t Keyboard::pop() {
    const int32_t event = pop_event();
    const uint32_t arrow = uint8_t(event) - uint32_t(abi::K32_KEY_UP);
    return event < 0 ? event : arrow < arrow_letters.size() ? arrow_letters[arrow] : uint8_t(event);
}

async::Task<void> Keyboard::scan() {
    count_ = 0;
    down_ = 0;
    is_scanning_ = wiring_.chip == Chip::matrix;
    return wiring_.chip == Chip::matrix ? scan_matrix() : scan_tca8418();
}

Bits Keyboard::read_matrix() {
    Bits closed = 0;
    for (uint32_t column = 0; column < 8; column++) {
        for (uint32_t i = 0; i < wiring_.select.size(); i++) {
            pins_->write(uint32_t(wiring_.select[i]), contains(column, i));
        }
        pins_->delay_us(settle_us);
        for (uint32_t row = 0; row < wiring_.rows.size(); row++) {
            if (!pins_->read(uint32_t(wiring_.rows[row]))) {
                closed |= bit((3 - column % 4) * key_columns + 2 * row + (column < 4));
            }
        }
    }
    return closed;
}

// A press counts at once; a release only after two scans, because contacts bounce.
async::Task<void> Keyboard::scan_matrix() {
    for (const int8_t pin : wiring_.select) {
        drive(*pins_, pin, false);
    }
    for (const int8_t pin : wiring_.rows) {
        pins_->set_mode(uint32_t(pin), PinMode::pull_up);
    }
    for (Bits previous = 0;;) {
        const Bits closed = read_matrix();
        const Bits pressed = closed & ~down_;
        down_ = closed | std::exchange(previous, closed);
        for (uint32_t key = 0; pressed >> key != 0; key++) {
            if (contains(pressed, key)) {
                push(key_event(key, down_));
            }
        }
        co_await loop_.sleep(scan_ms);
    }
}

async::Task<void> Keyboard::scan_tca8418() {
    pins_->set_mode(uint32_t(wiring_.interrupt), PinMode::pull_up);
    while (true) {
        bool works = is_scanning_;
        if (!works) {
            works = co_await i2c_.configure(tca8418_address, tca8418_setup);
        }
        if (works && (!is_scanning_ || !pins_->read(uint32_t(wiring_.interrupt)))) {
            works = co_await read_events();
        }
        is_scanning_ = works;
        co_await loop_.sleep(works ? scan_ms : controller_retry_ms);
    }
}

// Events from before the scan began are dropped.
async::Task<bool> Keyboard::read_events() {
    const I2cDevice device{internal_bus, tca8418_address, -1, -1};
    uint32_t events = 0;
    for (uint8_t event = 0; events < 2 * tca8418_fifo; events++) {
        const int32_t result = co_await i2c_.transfer(device, tca8418_next_event, MutableBytes(&event, 1));
        if (result < 0) {
            co_return false;
        }
        if (event == 0) {
            break;
        }
        const uint32_t number = (event & 0x7Fu) - 1, row = number / 10, column = number % 10;
        if (row <= 6 && column <= 7) {
            const uint32_t key = column % 4 * key_columns + 2 * row + (column > 3);
            const bool is_press = (event & 0x80) != 0;
            down_ = is_press ? down_ | bit(key) : down_ & ~bit(key);
            push(is_press && is_scanning_ ? key_event(key, down_) : 0);
        }
    }
    if (events >= tca8418_fifo) { // the release of Shift may have been lost
        down_ = 0;
    }
    const bool is_acknowledged = co_await i2c_.configure(tca8418_address, tca8418_acknowledge);
    co_return is_acknowledged;
}

} // namespace kube32::hardware
