// The readings of a sensor for temperature and humidity.
#ifndef CLIMATE_H
#define CLIMATE_H

#include "sensor.h"

static float celsius, humidity;

static void put_readings(void) {
    put_decimal("\"temperature_c\":", celsius);
    put_decimal(",\"humidity_pct\":", humidity);
}

#endif
