// The readings of a sensor for temperature and humidity. Include it first.
#ifndef CLIMATE_H
#define CLIMATE_H

#define DESCRIPTION "\"readings\":{\"temperature_c\":\"C\",\"humidity_pct\":\"%RH\"},\"actions\":[]"
#include "sensor.h"

static float celsius, humidity;

static void put_readings(void) {
    put_decimal("\"temperature_c\":", celsius);
    put_decimal(",\"humidity_pct\":", humidity);
}

#endif
