// A DHT22 (AM2302) on one pin. Format: Aosong's data sheet.
#define START_US 1100
#include "dht.h"

static int is_intact(void) {
    return has_full_checksum();
}

static const char *convert(void) {
    int32_t per_mille = data[0] << 8 | data[1], tenths = (int16_t)(data[2] << 8 | data[3]);
    // The data sheet has a sign bit. Some sensors send two's complement instead, in 16 or in 12 bits.
    if ((data[2] & 0xC0) == 0x80)
        tenths = -(tenths & 0x7FFF);
    else if ((data[2] & 0xF8) == 0x08)
        tenths -= 0x1000;
    if (!(per_mille | tenths)) // the power-on value
        return unfinished;
    if (per_mille > 1000 || tenths < -400 || tenths > 1250)
        return "the reading is out of range: is the part a DHT11?";
    celsius = tenths / 10.0f;
    humidity = per_mille / 10.0f;
    return 0;
}
