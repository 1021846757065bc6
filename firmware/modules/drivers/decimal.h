// Reads decimal numbers in settings and actions.
#ifndef DECIMAL_H
#define DECIMAL_H

#include "driver.h"

// The value of digits with an optional point, or -1.
NOINLINE static float decimal_of(Text text) {
    float value = 0, divisor = 0;
    for (uint32_t i = 0; i < text.length; i++) {
        uint32_t digit = text.at[i] - '0';
        if (text.at[i] == '.' && i && !divisor)
            divisor = 1;
        else if (digit > 9)
            return -1;
        else
            value = value * 10 + digit, divisor *= 10;
    }
    return !text.length || text.length > 24 ? -1 : divisor ? value / divisor : value;
}

#endif
