// A node for the shipped rules module and the shipped output drivers, with two sensors and a button. It is
// WebAssembly itself, so a whole history runs without a call into Python. world.py puts the pods' entry
// points into its table.
#include <stdint.h>

#define EXPORT(name) __attribute__((export_name(#name))) name

enum { OUTPUTS = 3, FAN = 1, LAMP = 2, RULES = OUTPUTS, PODS, AIR = OUTPUTS, ATTIC, BUTTON, DEVICES };
enum { INIT, ALLOC, HANDLE, TICK, EVENT, RESTORED, READ, WRITE, SLOTS, FIRST_SLOT = 8 };
enum {
    TICK_MS = 500,
    FILE_DELAY_MS = 60000,
    MEMORY_BYTES = 8192,
    PAGE_BYTES = 65536,
    FAULTY = -1,
    STARTING = -2
};
// The same order as in world.py.
enum {
    SENSE,
    PRESS,
    COMMAND,
    EDIT,
    FREEZE,
    THAW,
    CHECKPOINT,
    FAILOVER,
    RESTART,
    POWER_CUT,
    DRIVER,
    MIGRATE,
    STOP
};
// In a sample's `fell`: the relay and the fan have been on at once.
enum { OVERLAPPED = 1 << OUTPUTS };

typedef struct {
    int8_t operation, target, value, unused;
    int32_t seconds;
} Step;

// The outputs' brightness after a step and at the end of its time, and a bit for each that has gone on or
// off.
typedef struct {
    uint8_t after[OUTPUTS], at_end[OUTPUTS], rose, fell;
} Sample;

typedef struct {
    uint32_t length, file_length;
    char bytes[2048], file[2752];
} Program;

static struct {
    Program programs[3];
    Step steps[128];
    Sample samples[128];
    uint32_t log_length;
    char log[65536];
    // The program of the relay and the fan, if they are Python Devices.
    uint32_t code_length;
    char code[65536];
} shared;

static const char *const names[] = {"relay", "fan", "lamp", "air", "attic", "button"};
static char pristine[PODS][PAGE_BYTES], checkpoint[MEMORY_BYTES], out[4096], reply[2048], word[64];
static uint32_t pod, out_length, reply_length, pending, rose, fell, presses, version, mounted, unread;
static uint32_t has_clock, has_pulse, is_frozen, is_logging, was_started;
static int32_t status, http_status, sensed[DEVICES];
static int64_t now, boot[DEVICES + 1], checkpoint_pod_ms, frozen_at, mount_at;
static uint8_t level[OUTPUTS];
#define RULES_BOOT boot[DEVICES]

#define SLOT(type, of, entry) ((type)(uintptr_t)(FIRST_SLOT + (of) * SLOTS + (entry)))
typedef int32_t (*Call0)(void);
typedef int32_t (*Call1)(uint32_t);
typedef int32_t (*Call2)(uint32_t, uint32_t);
typedef int32_t (*Call4)(uint32_t, uint32_t, uint32_t, uint32_t);
typedef void (*Read)(void *, uint32_t, uint32_t);
typedef void (*Write)(uint32_t, const void *, uint32_t);

static int is_python(void) {
    return pod < LAMP && shared.code_length;
}

static void put(const char *text) {
    while (*text)
        out[out_length++] = *text++;
}

static void put_number(const char *before, uint32_t value) {
    put(before);
    if (value > 9)
        put_number("", value / 10);
    out[out_length++] = (char)('0' + value % 10);
}

static int is_word(const char *text) {
    uint32_t i = 0;
    while (text[i] && text[i] == word[i])
        i++;
    return text[i] == word[i];
}

static void read_word(uint32_t at, uint32_t length) {
    SLOT(Read, pod, READ)(word, at, length);
    word[length] = 0;
}

static uint32_t give(uint32_t at, uint32_t capacity, const char *bytes, uint32_t length) {
    SLOT(Write, pod, WRITE)(at, bytes, length < capacity ? length : capacity);
    return length < capacity ? length : capacity;
}

// Passes `out` to a pod as a request or an event.
static void deliver(uint32_t to, int is_event) {
    const uint32_t caller = pod, length = out_length;
    pod = to, out_length = reply_length = 0;
    const uint32_t at = SLOT(Call1, to, ALLOC)(length + 1);
    give(at, length, out, length);
    if (is_event)
        SLOT(Call4, to, EVENT)(at, length, at, 0);
    else
        SLOT(Call2, to, HANDLE)(at, length);
    pod = caller;
}

static void set_level(uint32_t brightness) {
    rose |= (brightness && !level[pod]) << pod;
    fell |= (!brightness && level[pod]) << pod;
    level[pod] = (uint8_t)brightness;
    fell |= level[0] && level[FAN] ? OVERLAPPED : 0;
}

static void report_of_input(uint32_t device) {
    status = sensed[device] < 0 ? 503 : 200;
    put(sensed[device] == STARTING ? "{\"ok\":false,\"error\":\"no reading yet\""
        : sensed[device] == FAULTY ? "{\"ok\":false,\"error\":\"the checksum is wrong\""
                                   : "{\"ok\":true");
    if (status == 200) {
        put_number(",\"uptime_ms\":", (uint32_t)(now - boot[device]));
        put(",\"readings\":{");
        put_number(device == BUTTON ? "\"pressed\":false,\"presses\":" : "\"temperature_c\":",
                   device == BUTTON ? presses : (uint32_t)sensed[device]);
        put("}");
    }
    put("}");
    __builtin_memcpy(reply, out, reply_length = out_length);
    out_length = 0;
}

int32_t EXPORT(k32_http_call)(uint32_t method, uint32_t method_length, uint32_t url, uint32_t url_length,
                              uint32_t headers, uint32_t headers_length, uint32_t body, uint32_t body_length,
                              uint32_t answer, uint32_t capacity, uint32_t answer_length, uint32_t timeout) {
    uint32_t device = 0;
    read_word(url + sizeof "http://" - 1, url_length - sizeof "http://");
    const int is_named = is_word("fan/outputs/zon"); // without its last character, as the others
    while (is_named ? device != FAN : !is_word(names[device]))
        device++;
    if (device < OUTPUTS) {
        put(body_length ? "POST" : "GET");
        put(is_named ? " /outputs/zone\n\n" : " /\n\n");
        SLOT(Read, pod, READ)(out + out_length, body, body_length);
        out_length += body_length;
        deliver(device, 0);
    } else {
        report_of_input(device);
    }
    const uint32_t length = give(answer, capacity, reply, reply_length);
    give(answer_length, 4, (const char *)&length, 4);
    http_status = status;
    return reply_length > capacity ? K32_ERR_TOOBIG : status;
}

int32_t EXPORT(k32_http_status)(void) {
    return http_status;
}

int64_t EXPORT(k32_time_ms)(void) {
    return now - (pod == RULES ? RULES_BOOT : boot[pod]);
}

int64_t EXPORT(k32_unix_time_ms)(void) {
    return has_clock ? 1780000000000 + now : 0;
}

void EXPORT(k32_log)(uint32_t at, uint32_t length) {
    if (!is_logging || shared.log_length + length + 16 > sizeof shared.log)
        return;
    put_number("\n", (uint32_t)now);
    put(" ");
    __builtin_memcpy(shared.log + shared.log_length, out, out_length);
    SLOT(Read, pod, READ)(shared.log + shared.log_length + out_length, at, length);
    shared.log_length += out_length + length, out_length = 0;
}

static int32_t give_variable(uint32_t at, uint32_t capacity, const char *value, uint32_t length) {
    give(at, capacity, value, length);
    return (int32_t)length;
}

int32_t EXPORT(k32_env_get)(uint32_t key, uint32_t length, uint32_t at, uint32_t capacity) {
    read_word(key, length);
    if (pod == FAN && has_pulse && is_word(is_python() ? "CONFIG_ZONE_MAX_ON_S" : "CONFIG_MAX_ON_S"))
        return give_variable(at, capacity, "0.5", 3);
    if (is_python() && (is_word("DEVICE_NAME") || is_word("DEVICE_TOPIC") || is_word("DEVICE_INTERVAL_MS") ||
                        is_word(pod == FAN ? "UART1_BAUD" : "CONFIG_ON_PIN")))
        return give_variable(at, capacity, "1200", 4);
    return is_word("POD_UID")          ? give_variable(at, capacity, "uid", 3)
           : is_word("DEVICE_TICK_MS") ? give_variable(at, capacity, "100", 3)
           : is_word("CONFIG_CURVE")   ? give_variable(at, capacity, "linear", 6)
                                       : -1;
}

int32_t EXPORT(k32_mem_stats)(uint32_t used, uint32_t limit) {
    const uint32_t bytes = is_python() ? 2 * PAGE_BYTES : 3072;
    give(limit, 4, (const char *)&bytes, 4);
    return (int32_t)give(used, 4, (const char *)&bytes, 4);
}

void EXPORT(k32_resp_begin)(int32_t code, uint32_t type, uint32_t length) {
    status = code;
}

int32_t EXPORT(k32_resp_write)(uint32_t at, uint32_t length) {
    SLOT(Read, pod, READ)(reply + reply_length, at, length);
    reply_length += length;
    return (int32_t)length;
}

int32_t EXPORT(k32_publish)(uint32_t topic, uint32_t topic_length, uint32_t data, uint32_t length) {
    pending |= 1u << pod;
    return 0;
}

int32_t EXPORT(k32_fs_open)(uint32_t path, uint32_t length, uint32_t flags) {
    read_word(path, length);
    unread = 0;
    return !is_python() || is_word("/python/code") ? 0 : -2;
}

int32_t EXPORT(k32_fs_seek)(uint32_t file, uint32_t offset, uint32_t origin) {
    unread = offset < shared.code_length ? offset : shared.code_length;
    return (int32_t)unread;
}

int32_t EXPORT(k32_fs_read)(uint32_t file, uint32_t at, uint32_t capacity) {
    const Program *program = &shared.programs[mounted];
    const uint32_t length = is_python()
                                ? give(at, capacity, shared.code + unread, shared.code_length - unread)
                                : give(at, capacity, program->file + unread, program->file_length - unread);
    unread += length;
    return (int32_t)length;
}

int32_t EXPORT(esp32_gpio_write)(uint32_t pin, uint32_t is_high) {
    set_level(100 * is_high);
    return 0;
}

int32_t EXPORT(esp32_uart_write)(uint32_t port, uint32_t at, uint32_t length) {
    read_word(at, length);
    set_level(is_word("ON") ? 100 : 0);
    return (int32_t)length;
}

// The sensor of a Python output, which fails together with the attic's.
int32_t EXPORT(esp32_gpio_read)(uint32_t pin) {
    return sensed[ATTIC] != FAULTY;
}

int32_t EXPORT(k32_pwm_set)(uint32_t pin, uint32_t hz, uint32_t duty) {
    set_level((duty * 100 + 32767) / 65535);
    return 0;
}

int32_t EXPORT(k32_fs_close)(uint32_t file) {
    return 0;
}

int32_t EXPORT(esp32_gpio_set_mode)(uint32_t pin, uint32_t mode) {
    return 0;
}

// Rules that keep each other busy forever would end here.
static void deliver_events(void) {
    for (uint32_t count = 0; pending && !is_frozen; count++) {
        const uint32_t device = __builtin_ctz(pending);
        if (count > 100)
            __builtin_trap();
        pending &= pending - 1;
        put("device.");
        put(names[device]);
        deliver(RULES, 1);
    }
    pending = 0;
}

static void tick_rules(void) {
    pod = RULES;
    for (int count = 0; !is_frozen && SLOT(Call1, RULES, TICK)(0) && count < 4; count++)
        ;
    deliver_events();
}

static void start(uint32_t which) {
    pod = which;
    give(0, is_python() ? PAGE_BYTES : MEMORY_BYTES, pristine[which], PAGE_BYTES);
    boot[which == RULES ? DEVICES : which] = now - 1;
    if (which == RULES)
        mounted = version, is_frozen = 0;
    if (SLOT(Call0, which, INIT)())
        __builtin_trap();
    if (which != RULES)
        SLOT(Call1, which, TICK)(0);
}

static void power_on(int32_t sensors) {
    for (uint32_t device = AIR; device < DEVICES; device++) {
        boot[device] = now - 1;
        if (sensors && device != BUTTON)
            sensed[device] = sensors;
    }
    presses = 0;
    for (uint32_t which = 0; which < PODS; which++)
        start(which);
}

static void restore(const char *memory, int64_t pod_ms) {
    pod = RULES, mounted = version, is_frozen = 0, RULES_BOOT = now - pod_ms;
    give(0, MEMORY_BYTES, memory, MEMORY_BYTES);
    SLOT(Call0, RULES, RESTORED)();
}

static void perform(Step step) {
    static const char *const commands[] = {"false", "true", "true,\"for_s\":6.5"};
    switch (step.operation) {
    case SENSE:
        sensed[step.target] = step.value, pending |= 1u << step.target;
        break;
    case PRESS:
        presses++, pending |= 1u << BUTTON;
        break;
    case COMMAND:
        put("POST /\n\n{\"action\":\"set\",");
        put(step.target == FAN && shared.code_length ? "\"zone\":" : "\"on\":");
        put(commands[step.value]);
        put(step.target == LAMP && step.value ? ",\"brightness_pct\":77}" : "}");
        deliver(step.target, 0);
        break;
    case EDIT:
        version = step.value, mount_at = now + FILE_DELAY_MS;
        put("POST /uid\n\n");
        __builtin_memcpy(out + out_length, shared.programs[version].bytes, shared.programs[version].length);
        out_length += shared.programs[version].length;
        deliver(RULES, 0);
        break;
    case STOP:
        put("POST /stop\n\ncycle");
        deliver(RULES, 0);
        break;
    case FREEZE:
        is_frozen = 1, frozen_at = now;
        break;
    case THAW: // without a wall clock, an event has to show the pod that time has passed
        is_frozen = 0, RULES_BOOT += now - frozen_at, pending = has_clock ? 0 : (1u << DEVICES) - 1;
        break;
    case CHECKPOINT:
    case MIGRATE:
        SLOT(Read, RULES, READ)(checkpoint, 0, MEMORY_BYTES);
        checkpoint_pod_ms = now - RULES_BOOT;
        if (step.operation == MIGRATE)
            restore(checkpoint, checkpoint_pod_ms);
        break;
    case FAILOVER:
        restore(checkpoint, checkpoint_pod_ms);
        break;
    case RESTART:
        start(RULES);
        break;
    case POWER_CUT:
        power_on(step.value);
        break;
    default:
        start(step.target);
    }
}

void *EXPORT(shared_memory)(void) {
    return &shared;
}

// The first step must be a power cut. With `events_first`, the drivers' events arrive before the rules' tick.
void EXPORT(play)(uint32_t count, uint32_t with_clock, uint32_t with_log, uint32_t with_pulse,
                  uint32_t events_first) {
    has_pulse = with_pulse;
    for (uint32_t which = 0; which < PODS && !was_started; which++)
        SLOT(Read, which, READ)(pristine[which], 0, PAGE_BYTES);
    was_started = 1, has_clock = with_clock, is_logging = with_log;
    now = version = pending = shared.log_length = 0, sensed[AIR] = sensed[ATTIC] = 22;
    for (uint32_t i = 0; i < count; i++) {
        Sample *sample = &shared.samples[i];
        rose = fell = 0;
        perform(shared.steps[i]);
        deliver_events();
        tick_rules();
        __builtin_memcpy(sample->after, level, OUTPUTS);
        for (const int64_t end = now + 1000 * shared.steps[i].seconds; now < end;) {
            now += TICK_MS;
            mounted = now >= mount_at && !is_frozen ? version : mounted;
            for (pod = 0; pod < OUTPUTS; pod++)
                SLOT(Call1, pod, TICK)(0);
            if (events_first)
                deliver_events();
            tick_rules();
        }
        __builtin_memcpy(sample->at_end, level, OUTPUTS);
        sample->rose = (uint8_t)rose;
        sample->fell = (uint8_t)fell;
    }
}
