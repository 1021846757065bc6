// The settings and the reports of an output whose driver includes driver.h.
#ifndef OUTPUT_TEXT_H
#define OUTPUT_TEXT_H

#include "driver.h"
#include "output_logic.h"

// Reads initial, restore and max-on-s. A light sets its brightness first.
static inline void read_output_settings(void) {
    char digits[25];
    is_on = bool_setting("CONFIG_INITIAL", 0);
    restores = bool_setting("CONFIG_RESTORE", 0);
    if (!start_state((Text){digits, variable("CONFIG_MAX_ON_S", digits, sizeof digits)})) {
        out_length = 0;
        put("CONFIG_MAX_ON_S");
        put(" must be from 0.001 to 604800, with initial false");
        refuse_setting();
    }
}

static void put_level(void) {
    put("\"on\":");
    put(is_on ? "true" : "false");
    if (IS_DIMMABLE)
        put_number(",\"brightness_pct\":", brightness);
}

static void put_control(void) {
    put_number(",\"manual_at\":", manual_at_ms);
    if (!control)
        return;
    put(control == BY_BLOCK ? ",\"blocked" : control == BY_HOLD ? ",\"held" : ",\"set");
    put("_by\":\"");
    put(block_refusal + NAME_AT);
    put("\"");
}

#endif
