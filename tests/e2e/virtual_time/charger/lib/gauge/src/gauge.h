#pragma once
#include <stdint.h>
struct Sample {
    uint16_t millivolts;
    int16_t decicelsius;
};
bool gauge_read(Sample &out);
