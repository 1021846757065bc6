// Who gets the next free slot.
#include "kube32/async/slots.hpp"

namespace kube32::async {

void Slots::grant_next() {
    constexpr uint32_t most_overtakes = 4;
    Slot *first = nullptr;
    Slot *first_urgent = nullptr;
    line_.each([&](Waiter &entry) {
        auto &slot = static_cast<Slot &>(entry);
        if (!slot.granted.is_set()) {
            first = first == nullptr ? &slot : first;
            first_urgent = first_urgent == nullptr && slot.is_urgent ? &slot : first_urgent;
        }
    });
    if (first == nullptr || free_ == 0) {
        return;
    }
    Slot *next = first_urgent != nullptr && overtakes_ < most_overtakes ? first_urgent : first;
    overtakes_ = next == first ? 0 : overtakes_ + 1;
    free_--;
    next->granted.set();
}

Slot::Slot(Slots &slots, bool urgent) : granted(slots.loop_), is_urgent(urgent), slots_(slots) {
    slots_.line_.add(*this);
    slots_.grant_next();
}

Slot::~Slot() {
    release();
}

void Slot::release() {
    const bool is_holder = waits() && granted.is_set();
    leave();
    if (is_holder) {
        slots_.free_++;
        slots_.grant_next();
    }
}

} // namespace kube32::async
