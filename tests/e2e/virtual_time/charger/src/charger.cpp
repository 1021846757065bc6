#include "charger.h"
constexpr uint64_t MINUTE = 60000, HOUR = 60 * MINUTE;
const char *Charger::name() const {
    static const char *names[] = {"idle", "precharge", "fast", "top_off", "done", "too_hot", "fault"};
    return names[static_cast<int>(state)];
}
void Charger::step(uint64_t now, const Sample *s) {
    if (!s) {
        if (++misses >= 3)
            enter(State::fault, now);
        return;
    }
    misses = 0;
    if (enabled() && s->decicelsius > 450)
        return enter(State::too_hot, now);
    switch (state) {
    case State::idle:
        enter(s->millivolts < 3000 ? State::precharge : State::fast, now);
        break;
    case State::precharge:
        if (s->millivolts >= 3000)
            enter(State::fast, now);
        else if (now - since > 30 * MINUTE)
            enter(State::fault, now);
        break;
    case State::fast:
        if (s->millivolts >= 4200)
            enter(State::top_off, now);
        else if (now - since > 5 * HOUR)
            enter(State::fault, now);
        break;
    case State::top_off:
        if (now - since > 45 * MINUTE)
            enter(State::done, now);
        break;
    case State::done:
        if (s->millivolts < 4050)
            enter(State::fast, now);
        break;
    case State::too_hot:
        if (s->decicelsius < 400)
            enter(State::idle, now);
        break;
    case State::fault:
        break;
    }
}
