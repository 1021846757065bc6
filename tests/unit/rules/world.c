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
    STOP,
    REMOVE
};
// In a sample's `fell`: the relay and the fan have been on at once.
enum { OVERLAPPED = 1 << OUTPUTS };
enum { COMMANDS = 3, MOST_RECORDS = 4096 };
enum { INTERLOCK_READ, INTERLOCK_RELEASE, INTERLOCK_CLAIM };
// The options of `play`.
enum { HAS_CLOCK = 1, IS_LOGGING = 2, HAS_PULSE = 4, EVENTS_FIRST = 8, HAS_TWO_BOARDS = 16, RESTORES = 32 };
enum { SKIPS_TICKS = 64 };

// `rival` is 0, or 1 + COMMANDS * target + value for the command of a second client at the same instant. That
// arrives between the rules' decision and their first command, if they send one.
typedef struct {
    int8_t operation, target, value, rival;
    int32_t seconds;
} Step;

// The outputs' brightness after a step and at the end of its time, and a bit for each that has gone on or
// off.
typedef struct {
    uint8_t after[OUTPUTS], at_end[OUTPUTS], rose, fell;
} Sample;

// A change of a pin, with the status 0 and the new brightness, or a client's command with its response.
typedef struct {
    int32_t at_ms;
    int16_t status;
    uint8_t step, output, value, unused[3];
} Record;

typedef struct {
    uint32_t length, file_length;
    char bytes[2048], file[2752], guards[256];
} Program;

static struct {
    Program programs[3];
    Step steps[128];
    Sample samples[128];
    uint32_t record_count;
    Record records[MOST_RECORDS];
    uint32_t log_length;
    char log[65536];
    // The program of the relay and the fan, if they are Python Devices.
    uint32_t code_length;
    char code[65536];
} shared;

static const char *const names[] = {"relay", "fan", "lamp", "air", "attic", "button"};
static char pristine[PODS][PAGE_BYTES], checkpoint[MEMORY_BYTES], out[4096], reply[2048], word[64];
static uint32_t pod, out_length, reply_length, pending, rose, fell, presses, version, mounted, unread;
static uint32_t options, is_frozen, was_started, step_number, rival;
static int32_t claims[OUTPUTS], last_claim, saved[OUTPUTS];
static int32_t status, http_status, sensed[DEVICES];
static int64_t now, boot[DEVICES + 1], checkpoint_pod_ms, frozen_at, mount_at;
static uint8_t level[OUTPUTS];
// For k32_idle_until and k32_pod_serial.
static int64_t idle_until[PODS];
static uint32_t has_hint[PODS], is_woken[PODS], serials[DEVICES], ticks_given;
// The serials of the reports that the node keeps. Each event counts as a change.
static uint32_t reports[DEVICES];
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

int64_t k32_time_ms(void);

static void wake_all(void) {
    for (uint32_t which = 0; which < PODS; which++)
        is_woken[which] = 1;
}

// Wakes the rules if their file or a report has changed.
static void announce_changes(void) {
    static uint32_t announced;
    uint32_t sum = mounted << 24;
    for (uint32_t device = 0; device < DEVICES; device++)
        sum += reports[device];
    is_woken[RULES] |= sum != announced;
    announced = sum;
}

// Gives the present pod a tick, unless it is idle.
static int32_t tick(void) {
    if (pod == RULES)
        announce_changes();
    if (has_hint[pod] && !is_woken[pod] && k32_time_ms() < idle_until[pod])
        return 0;
    has_hint[pod] = is_woken[pod] = 0;
    serials[pod] += pod < OUTPUTS;
    ticks_given++;
    const int32_t result = SLOT(Call1, pod, TICK)(0);
    reports[pod] += pod < OUTPUTS && !has_hint[pod];
    return result;
}

void EXPORT(k32_idle_until)(uint32_t time_ms) {
    has_hint[pod] = 1;
    idle_until[pod] = time_ms;
}

int32_t EXPORT(k32_pod_serial)(uint32_t name, uint32_t length) {
    uint32_t device = 0;
    read_word(name, sizeof "device/" - 1);
    const int is_for_device = is_word("device/");
    read_word(is_for_device ? name + sizeof "device/" - 1 : name, length - sizeof "driver");
    while (!is_word(names[device]))
        device++;
    const int is_kept = device >= LAMP || !shared.code_length; // not that of a Python driver
    if (is_for_device)
        return is_kept ? (int32_t)reports[device] + 1 : 0;
    return (int32_t)serials[device] + 1;
}

uint32_t EXPORT(count_ticks)(void) {
    return ticks_given;
}

// Passes `out` to a pod as a request or an event.
static void deliver(uint32_t to, int is_event) {
    const uint32_t caller = pod, length = out_length;
    const int is_get = out[0] == 'G';
    pod = to, out_length = reply_length = has_hint[to] = 0;
    const uint32_t at = SLOT(Call1, to, ALLOC)(length + 1);
    give(at, length, out, length);
    if (is_event)
        SLOT(Call4, to, EVENT)(at, length, at, 0);
    else
        SLOT(Call2, to, HANDLE)(at, length);
    reports[to] += to < OUTPUTS && !is_get;
    serials[to] += to < OUTPUTS && !(is_get && has_hint[to]);
    pod = caller;
}

static void record(uint32_t output, uint32_t value, int32_t response) {
    if (shared.record_count == MOST_RECORDS)
        __builtin_trap();
    shared.records[shared.record_count++] = (Record){now, response, step_number, output, value, {0}};
}

static void send_command(uint32_t target, uint32_t value) {
    static const char *const commands[COMMANDS] = {"false", "true", "true,\"for_s\":6.5"};
    put("POST /\n\n{\"action\":\"set\",");
    put(target == FAN && shared.code_length ? "\"zone\":" : "\"on\":");
    put(commands[value]);
    put(target == LAMP && value ? ",\"brightness_pct\":77}" : "}");
    Record *const own = &shared.records[shared.record_count];
    record(target, value, 1); // before its effects
    deliver(target, 0);
    own->status = status;
}

static void send_rival(void) {
    const uint32_t number = rival;
    rival = 0;
    if (number)
        send_command((number - 1) / COMMANDS, (number - 1) % COMMANDS);
}

static void set_level(uint32_t brightness) {
    if (brightness != level[pod])
        record(pod, brightness, 0);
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
    if (body_length)
        send_rival();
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
    return options & HAS_CLOCK ? 1780000000000 + now : 0;
}

void EXPORT(k32_log)(uint32_t at, uint32_t length) {
    if (!(options & IS_LOGGING) || shared.log_length + length + 16 > sizeof shared.log)
        return;
    put_number("\n", (uint32_t)now);
    put(" ");
    __builtin_memcpy(shared.log + shared.log_length, out, out_length);
    SLOT(Read, pod, READ)(shared.log + shared.log_length + out_length, at, length);
    shared.log_length += out_length + length, out_length = 0;
}

static int32_t give_variable(uint32_t at, uint32_t capacity, const char *value) {
    uint32_t length = 0;
    while (value[length])
        length++;
    give(at, capacity, value, length);
    return (int32_t)length;
}

int32_t EXPORT(k32_env_get)(uint32_t key, uint32_t length, uint32_t at, uint32_t capacity) {
    read_word(key, length);
    if (pod == FAN && options & HAS_PULSE &&
        is_word(is_python() ? "CONFIG_ZONE_MAX_ON_S" : "CONFIG_MAX_ON_S"))
        return give_variable(at, capacity, "0.5");
    if (is_python() && (is_word("DEVICE_TOPIC") || is_word("DEVICE_INTERVAL_MS") ||
                        is_word(pod == FAN ? "UART1_BAUD" : "CONFIG_ON_PIN")))
        return give_variable(at, capacity, "1200");
    if (options & SKIPS_TICKS && is_word("K32_IDLE_TICKS"))
        return give_variable(at, capacity, "1");
    if (options & RESTORES && is_word("CONFIG_RESTORE"))
        return give_variable(at, capacity, "true");
    return is_word("POD_UID")          ? give_variable(at, capacity, "uid")
           : is_word("RULES_FILE")     ? give_variable(at, capacity, "rules")
           : is_word("DEVICE_NAME")    ? give_variable(at, capacity, names[pod])
           : is_word("DEVICE_GUARDS")  ? give_variable(at, capacity, shared.programs[version].guards)
           : is_word("DEVICE_TICK_MS") ? give_variable(at, capacity, "100")
           : is_word("CONFIG_CURVE")   ? give_variable(at, capacity, "linear")
                                       : -1;
}

// Only the relay and the fan can be interlocked.
int32_t EXPORT(k32_interlock)(uint32_t name, uint32_t length, uint32_t operation) {
    read_word(name, length);
    const uint32_t member = is_word("relay.on") ? 0 : FAN;
    if (operation != INTERLOCK_READ) {
        claims[member] = operation == INTERLOCK_CLAIM ? ++last_claim : 0;
        is_woken[0] = is_woken[FAN] = 1;
    }
    return member != pod && options & HAS_TWO_BOARDS ? K32_ERR_NOENT : claims[member];
}

// Only the drivers' clocks advance, so that the steps keep their times. The other drivers run meanwhile.
void EXPORT(esp32_delay_ms)(uint32_t ms) {
    static uint32_t is_waiting;
    const uint32_t caller = pod;
    for (uint32_t output = 0; output < OUTPUTS; output++)
        boot[output] -= ms, serials[output]++;
    if (is_waiting++ == 0)
        for (pod = 0; pod < OUTPUTS; pod++)
            if (pod != caller)
                tick();
    is_waiting--;
    pod = caller;
}

int32_t EXPORT(k32_gpio_save)(uint32_t pin, int32_t number) {
    saved[pod] = number;
    return 0;
}

int32_t EXPORT(k32_gpio_load)(uint32_t pin) {
    return saved[pod];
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
    reports[pod]++;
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
    for (int count = 0; !is_frozen && tick() && count < 4; count++)
        ;
    deliver_events();
}

static void end_driver(uint32_t which) {
    pod = which;
    set_level(0);
    claims[which] = K32_ERR_NOENT;
    wake_all();
}

static void start(uint32_t which) {
    if (which != RULES)
        end_driver(which);
    pod = which;
    give(0, is_python() ? PAGE_BYTES : MEMORY_BYTES, pristine[which], PAGE_BYTES);
    boot[which == RULES ? DEVICES : which] = now - 1;
    if (which == RULES)
        mounted = version, is_frozen = 0;
    if (SLOT(Call0, which, INIT)())
        __builtin_trap();
    is_woken[which] = 1;
    if (which != RULES)
        tick();
}

static void power_on(int32_t sensors) {
    for (uint32_t device = AIR; device < DEVICES; device++) {
        boot[device] = now - 1;
        reports[device]++;
        if (sensors && device != BUTTON)
            sensed[device] = sensors;
    }
    presses = 0;
    for (uint32_t which = 0; which < OUTPUTS; which++)
        end_driver(which);
    for (uint32_t which = 0; which < PODS; which++)
        start(which);
}

static void restore(const char *memory, int64_t pod_ms) {
    pod = RULES, mounted = version, is_frozen = 0, RULES_BOOT = now - pod_ms;
    give(0, MEMORY_BYTES, memory, MEMORY_BYTES);
    SLOT(Call0, RULES, RESTORED)();
    is_woken[RULES] = 1;
}

static void perform(Step step) {
    switch (step.operation) {
    case SENSE:
        sensed[step.target] = step.value, pending |= 1u << step.target;
        reports[step.target]++;
        break;
    case PRESS:
        presses++, pending |= 1u << BUTTON;
        reports[BUTTON]++;
        break;
    case COMMAND:
        send_command(step.target, step.value);
        send_rival();
        break;
    case REMOVE: // as the control plane does before it deletes the driver
        put(step.target == FAN && shared.code_length ? "POST /outputs/zone" : "POST /");
        put("\n\n{\"action\":\"block\",\"rule\":\"its removal\"}");
        deliver(step.target, 0);
        break;
    case EDIT:
        version = step.value, mount_at = now + FILE_DELAY_MS;
        wake_all();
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
        is_frozen = 0, RULES_BOOT += now - frozen_at, pending = options & HAS_CLOCK ? 0 : (1u << DEVICES) - 1;
        is_woken[RULES] = 1;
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

// The first step must be a power cut. With EVENTS_FIRST, the drivers' events arrive before the rules' tick.
void EXPORT(play)(uint32_t count, uint32_t chosen) {
    options = chosen;
    for (uint32_t which = 0; which < PODS && !was_started; which++)
        SLOT(Read, which, READ)(pristine[which], 0, which == RULES ? MEMORY_BYTES : PAGE_BYTES);
    was_started = 1;
    shared.record_count = ticks_given = 0;
    for (uint32_t output = 0; output < OUTPUTS; output++) {
        level[output] = 0;
        saved[output] = K32_ERR_NOENT;
    }
    now = version = pending = shared.log_length = 0, sensed[AIR] = sensed[ATTIC] = 22;
    for (uint32_t i = 0; i < count; i++) {
        Sample *sample = &shared.samples[i];
        rose = fell = 0;
        step_number = i;
        rival = shared.steps[i].rival;
        perform(shared.steps[i]);
        deliver_events();
        send_rival();
        deliver_events();
        tick_rules();
        __builtin_memcpy(sample->after, level, OUTPUTS);
        for (const int64_t end = now + 1000 * shared.steps[i].seconds; now < end;) {
            now += TICK_MS;
            mounted = now >= mount_at && !is_frozen ? version : mounted;
            for (pod = 0; pod < OUTPUTS; pod++)
                tick();
            if (options & EVENTS_FIRST)
                deliver_events();
            tick_rules();
        }
        __builtin_memcpy(sample->at_end, level, OUTPUTS);
        sample->rose = (uint8_t)rose;
        sample->fell = (uint8_t)fell;
    }
}
