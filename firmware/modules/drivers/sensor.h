// What the sensor drivers share: the tick, retries, and waits that do not block requests.
#ifndef SENSOR_H
#define SENSOR_H

#if (defined(HAS_OUTPUT) || defined(OUTPUT_NAMES)) && !defined(DESCRIPTION)
#define HAS_NO_SENSOR
#define DESCRIPTION "\"readings\":{},\"actions\":[]"
#endif
#include "driver.h"

// A driver defines this. It returns 0 after it has stored a new reading, a failure, or the result of
// resume_in(). A user's driver may also return `nothing_new`.
static const char *measure(void);

static const char silent[] = "the sensor does not answer";
static const char corrupt[] = "the checksum is wrong: check the wires and pull-up resistors";
static const char unfinished[] = "the measurement did not finish";

// Returns from the function if a step has failed.
#define TRY(step)                                                                                            \
    do {                                                                                                     \
        const char *problem = (step);                                                                        \
        if (problem)                                                                                         \
            return problem;                                                                                  \
    } while (0)

// A failure is reported only after this many attempts in a row. Until then, the previous reading stands.
#ifndef ATTEMPTS
#define ATTEMPTS 3
#endif
enum { ATTEMPT_PAUSE_MS = 1000 };

static int64_t resume_at_ms;
static uint32_t failed_attempts;

// Has measure() called again after this time. Meanwhile, the driver serves its previous reading.
NOINLINE static const char *resume_in(uint32_t ms) {
#ifndef CONTRACT_ACTIONS
    ms++; // the clock omits the fraction of a millisecond, which the built-in drivers' own waits allow for
#endif
    resume_at_ms = k32_time_ms() + ms;
    return 0;
}

enum { DONE, TICK_AGAIN };

// Takes the result of measure(). Returns TICK_AGAIN if the measurement continues, or is repeated.
static inline int32_t take_result(const char *result) {
    if (result && (!failure || failure == no_reading) && ++failed_attempts < ATTEMPTS)
        resume_in(ATTEMPT_PAUSE_MS);
    if (resume_at_ms)
        return TICK_AGAIN;
    failed_attempts = 0;
    failure = result;
    publish();
    return DONE;
}

#ifndef CONTRACT_ACTIONS
#include "own_driver.h"
#else
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    if (k32_time_ms() >= resume_at_ms) {
        resume_at_ms = 0;
        take_result(measure());
    }
    rest_until(resume_at_ms);
    return resume_at_ms ? TICK_AGAIN : DONE;
}
#endif

// The failure for a result of k32_onewire_transfer or k32_pulse_capture, or 0.
static inline const char *wire_failure(int32_t result) {
    return result >= 0                 ? 0
           : result == K32_ERR_NODEV   ? silent
           : result == K32_ERR_TIMEOUT ? "the data line is held low"
           : result == K32_ERR_BUSY    ? "the LED and infrared outputs use all RMT channels"
           : result == K32_ERR_NOMEM   ? "the node is out of memory"
                                       : "the signal is distorted: check the wires and pull-up resistors";
}

static inline float percentage(float value) {
    return value < 0 ? 0 : value > 100 ? 100 : value;
}

#endif
