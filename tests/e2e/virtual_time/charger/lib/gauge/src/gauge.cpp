// A gauge in the style of SMBus: 16-bit words, low byte first.
#include "gauge.h"
#include "runtime/kube32.h"
static bool word(uint8_t reg, uint16_t &out) {
    uint8_t b[2];
    if (kube32_i2c_read_register({0, 0x55}, reg, b, 2) < 0)
        return false;
    out = b[0] | b[1] << 8;
    return true;
}
bool gauge_read(Sample &out) {
    uint16_t decikelvin;
    if (!word(0x04, out.millivolts) || !word(0x02, decikelvin))
        return false;
    out.decicelsius = decikelvin - 2732;
    return true;
}
