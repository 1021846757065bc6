// Uses the wrappers that no template uses. test.yaml has the expected results.
#include "runtime/kube32.h"

static char request[512];
static const Kube32I2c part = {0, 0x20};

K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
    return size <= sizeof request ? request : 0;
}

static void add(Kube32Text *text, int32_t number) {
    kube32_add_number(text, number, 0);
    kube32_add(text, " ");
}

static int32_t use_storage_and_devices(void) {
    static char content[5003];
    static const char event[] = "{\"device\": \"t\", \"readings\": {\"tag\": \"t\", \"t\" : 12.75}}";
    Kube32Text out = {0};
    uint32_t count = 0;
    double value = 0;
    kube32_state_load(&count, sizeof count);
    count++;
    add(&out, kube32_state_save(&count, sizeof count) + (int32_t)count);
    kube32_file_write("notes", content, 5000);
    kube32_file_append("notes", "bc", 2);
    add(&out, kube32_file_read("notes", content, sizeof content));
    add(&out, content[5001]);
    char name[16] = "";
    kube32_file_mkdir("old");
    kube32_file_rename("notes", "old/notes");
    const bool is_listed = kube32_file_next("old", name, sizeof name) == 5 && kube32_file_next("old", name, sizeof name) == 0;
    if (!kube32_has_directories() || !is_listed || kube32_file_size("old/notes") != 5002 || kube32_file_free_bytes("") <= 0) {
        __builtin_trap();
    }
    kube32_file_remove("old/notes");
    kube32_file_remove("old");
    add(&out, kube32_file_read("notes", content, sizeof content));
    kube32_device_set("lamp", false);
    kube32_device_on_for("lamp", 600050);
    add(&out, kube32_device_read("lamp", "on", &value) ?: (int32_t)value);
    kube32_device_set_value("limit", -2.5);
    add(&out, kube32_device_read("limit", "value", &value) ?: (int32_t)(10 * value));
    add(&out, kube32_device_act("lamp", "{}"));
    add(&out, kube32_device_parse(event, sizeof event - 1, "t", &value) ?: (int32_t)(100 * value));
    kube32_display_scaled_text(3, 60, "Zürich 7°C€ÿ", 3, KUBE32_WHITE, 0);
    return kube32_respond(200, "text/plain", out.bytes);
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t address, uint32_t len) {
    (void)address, (void)len;
    if (request[0] == 'P')
        return use_storage_and_devices();
    Kube32Text out = {0};
    char body[1024];
    uint8_t read[2];
    Kube32Key key = {0};
    add(&out, kube32_http_call("GET", "http://kubernetes.default.svc/healthz", "", "", body, sizeof body));
    kube32_add(&out, body);
    add(&out, kube32_http_call("GET", "http://missing/", "", "", body, sizeof body));
    kube32_i2c_write(part, (const uint8_t[]){5, 42, 43}, 3);
    kube32_i2c_write(part, (const uint8_t[]){5}, 1);
    kube32_i2c_read(part, read, 2);
    add(&out, read[1]);
    kube32_pin_open(3, K32_GPIO_OUTPUT);
    add(&out, kube32_pin_pwm(3, 50, 100));
    add(&out, kube32_pin_write(3, true));
    add(&out, kube32_pin_write(4, true));
    kube32_read_key(&key);
    add(&out, key.code + 1000 * key.alt + 10000 * key.shift);
    kube32_display_text(-360, 0, "............................................................long line",
                        KUBE32_WHITE, 0);
    const uint16_t pixels[] = {KUBE32_RGB(255, 0, 0), KUBE32_RGB(0, 255, 0), KUBE32_RGB(0, 0, 255),
                               KUBE32_WHITE};
    add(&out, kube32_display_bitmap(0, 20, 3, pixels, 4));
    kube32_display_bitmap(0, 20, 2, pixels, 4);
    uint16_t pulses[4] = {0};
    kube32_pin_onewire(5, (const uint8_t[]){0x33}, 1, read, 2);
    kube32_pin_capture(5, 500, 600, 1000, pulses, 4);
    add(&out, read[0]);
    add(&out, pulses[2]);
    return kube32_respond(200, "text/plain", out.bytes);
}
