// A BME280 on I2C.
#define HAS_HUMIDITY 1
#include "bmx280.h"
