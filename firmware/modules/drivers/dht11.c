// A DHT11 on one pin. Format: Aosong's data sheet.
#define START_US 20000 // 18 to 30 ms
#include "dht.h"

// Some parts sum only the whole numbers, and their tenths are then ignored. A part that has once included its
// tenths is not such a part: accepting that sum from it would let some damaged frames pass.
static int is_intact(void) {
    static uint32_t sums_tenths;
    if (has_full_checksum()) {
        sums_tenths |= data[1] | data[3];
        return 1;
    }
    data[1] = data[3] = 0;
    return !sums_tenths && has_full_checksum();
}

// Each value has a byte for its whole part and one for its tenths, which older parts leave at 0.
static const char *convert(void) {
    enum { NEGATIVE = 0x80 };
    const int32_t tenths = data[3] & ~NEGATIVE, sign = data[3] & NEGATIVE ? -1 : 1;
    if (!(data[0] | data[2])) // the power-on value
        return unfinished;
    // The first byte of a DHT22 is at most 3, and a DHT11 measures from 5 %.
    if (data[0] < 4 || data[0] > 100 || data[1] > 9 || data[2] > 80 || tenths > 9)
        return "the reading is out of range: is the part a DHT22?";
    celsius = sign * (10 * data[2] + tenths) / 10.0f;
    humidity = percentage(data[0] + data[1] / 10.0f);
    return 0;
}
