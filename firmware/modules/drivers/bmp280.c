// A BMP280 on I2C.
#define DESCRIPTION "\"readings\":{\"temperature_c\":\"C\",\"pressure_hpa\":\"hPa\"},\"actions\":[]"
#define HAS_HUMIDITY 0
#include "bmx280.h"
