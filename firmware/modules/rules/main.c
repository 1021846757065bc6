// The pod that runs a rules file. Its program is in an annotation, which is mounted as a file. A node updates
// that file only once a minute, so `kube32-cli rules apply` also posts the new program.
#include "loading.h"

enum {
    FILE_CHECK_MS = 2000,
    // A posted program is kept for this long while the file has another.
    FILE_DELAY_MS = 90000,
    // After this time in one call, the remaining Devices are read in the next.
    POLL_BUDGET_MS = 200,
    // After a longer pause, the snapshot may be a checkpoint whose successor has already acted.
    MAX_MIGRATION_MS = 3000,
    // After a longer pause, the rest of a sequence would come as a surprise.
    MAX_FAILOVER_MS = 300000,
};

static uint32_t file_check_at_ms, posted_at_ms, is_posted, refused_id;
static int64_t last_run_unix_ms;

// Returns 0 if the file has an invalid program.
static int follow_file(void) {
    file_check_at_ms = now_ms + FILE_CHECK_MS;
    if (read_file(sizeof(Header)) < sizeof(Header))
        return 0;
    uint32_t id = ((const Header *)inbox)->id;
    is_posted &= id != program.header.id && !is_due(posted_at_ms + FILE_DELAY_MS);
    if (is_posted || (program.end && (id == program.header.id || id == refused_id)) ||
        load(read_file(sizeof inbox)))
        return 1;
    refused_id = id;
    put("the program in the annotation is invalid: apply the rules again");
    log_line();
    return 0;
}

// No rule is evaluated before each Device has been tried once.
static int is_ready(void) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (!devices[device].was_tried)
            return 0;
    return 1;
}

static void run(void) {
    const uint32_t start_ms = now_ms, count = program.header.devices;
    static uint32_t turn;
    for (uint32_t i = 0; i < count && now_ms - start_ms < POLL_BUDGET_MS; i++) {
        turn = (turn + 1) % count;
        if (is_due(devices[turn].poll_at_ms))
            poll(turn);
    }
    if (!is_ready())
        return;
    replay_presses();
    evaluate();
    for (uint32_t device = 0; device < count; device++) {
        if (is_new && devices[device].is_held && !is_held_by_a_rule(device))
            release(device);
        reconcile(device);
    }
    is_new = 0;
    last_run_unix_ms = k32_unix_time_ms();
}

static const char *state_name(uint32_t index) {
    const RuleState *state = &rules[index];
    const Rule *rule = &program.rules[index];
    if (state->phase == ACTIVE)
        return "active";
    if (state->phase == FAILED || truth_of(rule->when) == UNKNOWN || truth_of(rule->condition) == UNKNOWN)
        return "unknown";
    return state->phase == BLOCKED ? "blocked" : state->step || state->edge == TIMING ? "waiting" : "idle";
}

static void answer_status(void) {
    answer_begin(200, "application/json");
    put_number("{\"id\":", program.header.id);
    put(is_ready() && !is_new ? ",\"ready\":true" : ",\"ready\":false");
    put(k32_unix_time_ms() ? ",\"clock\":true" : ",\"clock\":false");
    put(",\"unavailable\":[");
    for (uint32_t device = 0, count = 0; device < program.header.devices; device++)
        if (!devices[device].is_available) {
            put(count++ ? ",\"" : "\"");
            put(device_name(device));
            put("\"");
            k32_resp_write(line, line_length);
            line_length = 0;
        }
    put("],\"rules\":[");
    for (uint32_t i = 0; i < program.header.rules; i++) {
        put(i ? ",{\"state\":\"" : "{\"state\":\"");
        put(is_ready() ? state_name(i) : "unknown");
        put_number("\",\"fired\":", rules[i].fired);
        put("}");
        if (line_length > MAX_LOG_BYTES) {
            k32_resp_write(line, line_length);
            line_length = 0;
        }
    }
    put("]}\n");
    k32_resp_write(line, line_length);
    line_length = 0;
}

static int32_t refuse(int32_t status, const char *reason) {
    answer_begin(status, "text/plain");
    answer_text(reason);
    return status;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    now_ms = k32_time_ms();
    return !follow_file();
}

K32_EXPORT("k32_restored") int32_t k32_restored(void) {
    int64_t unix_ms = k32_unix_time_ms(), pause_ms = unix_ms - last_run_unix_ms;
    int has_clock = unix_ms && last_run_unix_ms;
    int is_stale = !has_clock || __builtin_llabs(pause_ms) > MAX_MIGRATION_MS;
    file_check_at_ms = now_ms = k32_time_ms();
    for (DeviceState *device = devices; device < devices + program.header.devices; device++) {
        device->poll_at_ms = device->renew_at_ms = now_ms;
        device->has_presses &= !is_stale;
    }
    for (RuleState *rule = rules; is_stale && rule < rules + program.header.rules; rule++) {
        if (rule->edge == ARMED)
            rule->edge = FRESH;
        if (has_clock && pause_ms > MAX_FAILOVER_MS)
            rule->step = 0;
    }
    if (is_stale) {
        utc_minute = 0;
        for (uint32_t i = 0; i < MAX_DEVICES; i++)
            devices[i].was_tried = 0;
    }
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    now_ms = k32_time_ms();
    if (is_due(file_check_at_ms))
        follow_file();
    run();
    return !is_ready();
}

K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
    return size <= sizeof inbox ? inbox : 0;
}

K32_EXPORT("k32_event")
int32_t k32_event(const char *topic, uint32_t length, const char *payload, uint32_t payload_length) {
    (void)payload, (void)payload_length;
    Text name = {topic, length};
    cut(&name, '.');
    now_ms = k32_time_ms();
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (text_is(name, device_name(device))) {
            devices[device].has_events = 1;
            devices[device].poll_at_ms = now_ms;
        }
    run();
    return 0;
}

// A node's pod port has no authentication, so a POST must name the pod's UID, which only API clients know.
K32_EXPORT("k32_handle") int32_t k32_handle(const char *request, uint32_t length) {
    Text body = {request, length}, target = cut(&body, '\n');
    Text method = cut(&target, ' ');
    while (cut(&body, '\n').length) // the headers
        ;
    now_ms = k32_time_ms();
    if (!text_is(method, "GET")) {
        char uid[48];
        uid[variable("POD_UID", uid, sizeof uid - 1)] = 0;
        cut(&target, '/');
        if (!text_is(method, "POST") || !*uid || !text_is(target, uid))
            return refuse(403, "use kube32-cli rules apply\n");
        __builtin_memmove(inbox, body.at, body.length);
        if (!load(body.length))
            return refuse(400, "the program is invalid\n");
        is_posted = 1, posted_at_ms = now_ms;
        run();
    }
    answer_status();
    return 200;
}
