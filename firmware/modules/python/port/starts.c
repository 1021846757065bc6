// What a program that is still starting has yet to declare, and its wait for Devices that start with it.
#include <string.h>

#include "py/mperrno.h"

#include "port.h"

enum {
    // A route or a subscription that the code has not reached by then is taken to be conditional.
    DECLARING_MS = 60000,
    // As in firmware/modules/rules/devices.h.
    DRIVER_START_MS = 15000,
    SENSOR_START_MS = 45000,
    DEVICE_POLL_MS = 250,
    // It holds a report without readings.
    REPORT_BYTES = 384,
    URL_BYTES = 80,
};

uint8_t undeclared[DECLARED_HOOKS];
static uint32_t called_devices; // a bit for each number in the archive
static int64_t started_ms;

void begin_start(uint32_t header) {
    undeclared[HOOK_REQUEST] = header >> 8;
    undeclared[HOOK_EVENT] = header >> 16;
    called_devices = 0;
    started_ms = k32_time_ms();
}

static __attribute__((noinline)) bool is_within(uint32_t ms) {
    return k32_time_ms() - started_ms < ms;
}

bool is_declaring(uint32_t hook) {
    return undeclared[hook] && is_alive(THREAD_MAIN) && is_within(DECLARING_MS);
}

static __attribute__((noinline)) bool contains(const char *text, const char *part) {
    while (*text && strncmp(text, part, strlen(part))) {
        text++;
    }
    return *text;
}

// Without a report, the driver is not serving yet. An output takes commands while its sensors start.
static bool is_device_starting(const char *url, bool is_command) {
    static const char header[] = "X-Kube32-Device: 1";
    char report[REPORT_BYTES] = {0};
    uint32_t length;
    const int32_t status = k32_http_call("GET", 3, url, strlen(url), header, sizeof header - 1, NULL, 0,
                                         report, sizeof report - 1, &length, 0);
    if (status == K32_ERR_NOENT || (status == 503 && !contains(report, "\"ok\""))) {
        return is_within(DRIVER_START_MS);
    }
    return contains(report, "no reading yet") && !(is_command && contains(report, "\"output\""));
}

// A toggle or a timed command would be wrong if it came late.
static bool may_be_late(mp_obj_t action) {
    const bool is_timed =
        mp_map_lookup(mp_obj_dict_get_map(action), MP_OBJ_NEW_QSTR(MP_QSTR_for_s), MP_MAP_LOOKUP);
    const mp_obj_t name = mp_obj_dict_get(action, MP_OBJ_NEW_QSTR(MP_QSTR_action));
    return !is_timed && !mp_obj_equal(name, MP_OBJ_NEW_QSTR(MP_QSTR_toggle));
}

// wait_ms(name, action) precedes each call of a Device, until it returns False. It sleeps if this is the main
// program's first call of one of its project's Devices, and that is starting.
static mp_obj_t wait_for_device(mp_obj_t name, mp_obj_t action) {
    if (!is_in_main() || !is_within(SENSOR_START_MS)) {
        return mp_const_false;
    }
    static const char scheme[] = "http://";
    char url[URL_BYTES] = {0}, *end = url + strlen(scheme);
    memcpy(url, scheme, sizeof scheme);
    for (const char *at = mp_obj_str_get_str(name); *at && *at != '.' && end < url + sizeof url - 2; at++) {
        *end++ = *at;
    }
    *end = '/';
    const uint32_t bit = device_bit(url) & ~called_devices;
    const bool is_command = action != mp_const_none;
    if (bit && (!is_command || may_be_late(action)) && is_device_starting(url, is_command)) {
        pod_sleep(DEVICE_POLL_MS, false);
        return mp_const_true;
    }
    called_devices |= bit;
    return mp_const_false;
}
MP_DEFINE_CONST_FUN_OBJ_2(wait_for_device_obj, wait_for_device);

// error(name, cause) raises the OSError of a Device's call. The texts take no heap here.
static mp_obj_t raise_device_error(mp_obj_t name, mp_obj_t cause) {
    if (mp_obj_exception_get_value(cause) == MP_OBJ_NEW_SMALL_INT(MP_ENOENT)) {
        mp_raise_msg_varg(&mp_type_OSError,
                          MP_ERROR_TEXT("device %s: it is starting, has failed or does not exist"),
                          mp_obj_str_get_str(name));
    }
    mp_raise_msg_varg(&mp_type_OSError, MP_ERROR_TEXT("device %s: %s"), mp_obj_str_get_str(name),
                      mp_obj_str_get_str(mp_call_function_1(MP_OBJ_FROM_PTR(&mp_type_str), cause)));
}
MP_DEFINE_CONST_FUN_OBJ_2(device_error_obj, raise_device_error);
