// Each pair of neighbouring columns of keys is on one sense line.
#include "keys.hpp"

#include <algorithm>

namespace kube32::hardware::models {

namespace {

constexpr uint8_t tca_cfg = 0x01, tca_int_stat = 0x02, tca_key_event = 0x04, tca_rows = 0x1D,
                  tca_columns = 0x1E;
constexpr size_t tca_fifo_events = 10;
constexpr uint32_t matrix_settle_us = 5;

} // namespace

KeysModel::KeysModel(Wires &wires) : wires_(wires), wiring_(wires.layout.keyboard) {
    wires.keys = this;
    frames_.reserve(5);
    events_.reserve(tca_fifo_events);
}

void KeysModel::type(uint32_t key, Bits modifiers) {
    if (wiring_.chip == Chip::matrix) {
        const Bits all = bit(key) | modifiers;
        frames_ = {all, modifiers, all, 0, 0};
        return;
    }
    const auto set_modifiers = [&](bool is_press) {
        for (const uint32_t modifier : modifier_keys) {
            if (contains(modifiers, modifier)) {
                add_event(modifier, is_press);
            }
        }
    };
    set_modifiers(true);
    add_event(key, true);
    add_event(key, false);
    set_modifiers(false);
}

bool KeysModel::pulls_low(uint32_t pin) const {
    if (wiring_.chip == Chip::tca8418) {
        return int(pin) == wiring_.interrupt && has_interrupt_ && (registers_[tca_cfg] & 1) != 0;
    }
    if (frames_.empty()) {
        return false;
    }
    uint32_t low_output = 0; // of the decoder
    for (uint32_t i = 0; i < 3; i++) {
        low_output |= uint32_t(wires_.drives_high(wiring_.select[i])) << i;
    }
    for (uint32_t key = 0; key < key_count; key++) {
        const uint32_t x = key % key_columns, y = key / key_columns;
        if (contains(frames_.front(), key) && wiring_.rows[x / 2] == int(pin) &&
            low_output == (x % 2 == 0 ? 7 : 3) - y) {
            return true;
        }
    }
    return false;
}

void KeysModel::note_read(uint32_t pin) {
    if (wiring_.chip != Chip::matrix || std::count(wiring_.rows.begin(), wiring_.rows.end(), int(pin)) == 0) {
        return;
    }
    if (wires_.settled_us < matrix_settle_us) {
        wires_.warn("a key row was read before it had settled");
    }
    if (++reads_ % key_count == 0 && !frames_.empty()) {
        frames_.erase(frames_.begin());
    }
}

// With the default OVR_FLOW_M, a full FIFO loses the new event.
void KeysModel::add_event(uint32_t key, bool is_press) {
    const uint32_t x = key % key_columns, row = x / 2, column = x % 2 * 4 + key / key_columns;
    if (key < key_count && contains(registers_[tca_rows], row) && contains(registers_[tca_columns], column) &&
        events_.size() < tca_fifo_events) {
        events_.push_back(uint8_t((is_press ? 0x80 : 0) | (10 * row + column + 1)));
        has_interrupt_ = true;
    }
}

// Without CFG.AI the register pointer does not advance.
void KeysModel::transfer(Bytes out, MutableBytes in) {
    for (size_t i = 0; i < out.size(); i++) {
        if (i == 0) {
            pointer_ = out[0];
        } else if (pointer_ != tca_int_stat) {
            registers_[pointer_] = out[i];
        } else if ((out[i] & 1) != 0) {
            has_interrupt_ = !events_.empty();
        }
    }
    for (uint8_t &byte : in) {
        byte = pointer_ == tca_int_stat ? has_interrupt_ : registers_[pointer_];
        if (pointer_ == tca_key_event && !events_.empty()) {
            byte = events_.front();
            events_.erase(events_.begin());
        }
    }
}

} // namespace kube32::hardware::models
