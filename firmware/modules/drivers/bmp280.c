// A BMP280 on I2C.
#define HAS_HUMIDITY 0
#include "bmx280.h"
