// A BME280 on I2C.
#define DESCRIPTION                                                                                          \
    "\"readings\":{\"temperature_c\":\"C\",\"pressure_hpa\":\"hPa\",\"humidity_pct\":\"%RH\"},\"actions\":[" \
    "]"
#define HAS_HUMIDITY 1
#include "bmx280.h"
