// Of the pods that hold the keyboard, one has the keys and the screen. Alt+Tab passes them to the next.
// hardware/focus.py does the same.
#include "drivers.hpp"

namespace kube32::hardware {

namespace {

constexpr uint16_t switch_key = abi::K32_MOD_ALT | abi::K32_KEY_TAB;
// After this time without a read, the keys for an app no longer delay a switch.
constexpr uint64_t unresponsive_ms = 2000;

bool is_app(const Holding &holding) {
    return contains(holding.devices, uint32_t(abi::Grant::keyboard));
}

// The first app after `current`, which may be that one again.
const Holding *next_app(const std::list<Holding> &holdings, const Holding *current) {
    const Holding *first = nullptr;
    bool is_after = false;
    for (const Holding &holding : holdings) {
        if (is_app(holding)) {
            if (is_after) {
                return &holding;
            }
            first = first != nullptr ? first : &holding;
        }
        is_after |= &holding == current;
    }
    return first;
}

[[maybe_unused]] async::Task<void> clear_screen(Drivers &drivers) {
    co_await drivers.display.clear();
    drivers.note_change();
}

} // namespace

void Drivers::give_focus(const Holding *app) {
    if constexpr (board::has_display) {
        if (focus_ != nullptr && app != nullptr && is_held(abi::Grant::display)) {
            status_task.spawn(clear_screen(*this));
        }
    }
    focus_ = app;
    focus_read_ms_ = loop.now_ms();
}

bool Drivers::is_hidden(const Holding &holding) const {
    return is_app(holding) && &holding != focus_;
}

// A new app starts with the focus. One that inherits it gets the switch key, so that it redraws.
void Drivers::follow_apps(const Holding &changed_app) {
    if constexpr (board::has_keyboard) {
        if (is_app(changed_app)) {
            keyboard.clear();
            give_focus(&changed_app);
        } else if (&changed_app == focus_) {
            keyboard.clear();
            give_focus(next_app(holdings, focus_));
            keyboard.push(focus_ != nullptr ? switch_key : 0);
        } else {
            return;
        }
        has_switched_ = focus_ != &changed_app;
    }
}

bool Drivers::may_read_key([[maybe_unused]] const Holding &reader) {
    if constexpr (board::has_keyboard) {
        const Holding *next = next_app(holdings, focus_);
        if (&reader == focus_) {
            focus_read_ms_ = loop.now_ms();
        } else if (loop.now_ms() - focus_read_ms_ >= unresponsive_ms) {
            if (std::exchange(has_switched_, false)) {
                keyboard.pop_event();
            }
            keyboard.skip_to(switch_key);
        }
        // The key stays in the queue for the next app.
        if (next != focus_ && !has_switched_ && keyboard.peek() == switch_key) {
            give_focus(next);
            has_switched_ = true;
        }
        has_switched_ &= &reader != focus_;
    }
    return &reader == focus_;
}

} // namespace kube32::hardware
