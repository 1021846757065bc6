#pragma once
#include "gauge.h"
enum class State { idle, precharge, fast, top_off, done, too_hot, fault };
class Charger {
  public:
    void step(uint64_t now_ms, const Sample *sample);
    bool enabled() const {
        return state == State::precharge || state == State::fast || state == State::top_off;
    }
    const char *name() const;

  private:
    void enter(State next, uint64_t now_ms) {
        state = next;
        since = now_ms;
    }
    State state = State::idle;
    uint64_t since = 0;
    int misses = 0;
};
