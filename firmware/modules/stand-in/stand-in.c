// Stands in for a sensor's driver during `kube32-cli test --port`. It reports the readings that it is sent as
// a JSON object. An empty object means that the part is unplugged.
#define HAS_ACTIONS
#define BUFFER_BYTES 1024
#include "../drivers/driver.h"

static const char unplugged[] = "the sensor does not answer";

static char readings[192];
static uint32_t readings_length;
static int has_new_readings;

static void put_readings(void) {
    if (readings_length > 2)
        put_text((Text){readings + 1, readings_length - 2});
}

static void put_description(void) {
    put_variable("\"readings\":", "CONFIG_UNITS");
    put(",\"actions\":[]");
}

static void report(void) {
    failure = !readings_length ? no_reading : readings_length <= 2 ? unplugged : 0;
    publish();
}

// The saved state only shows that the readings of the settings are outdated.
static const char *act(Text body) {
    if (body.length < 2 || body.length > sizeof readings)
        return "send the readings as a JSON object";
    for (readings_length = 0; readings_length < body.length; readings_length++)
        readings[readings_length] = body.at[readings_length];
    has_new_readings = has_new_readings || k32_state_save(readings, 1) >= 0;
    report();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    has_new_readings = k32_state_load(readings, 1) >= 0;
    if (!has_new_readings)
        readings_length = variable("CONFIG_READINGS", readings, sizeof readings);
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    if (readings_length)
        report();
    return 0;
}
