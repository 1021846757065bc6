// The pod that runs a rules file. Its program is in an annotation, which is mounted as a file. `kube32-cli
// rules apply` also posts the new program, so that it runs at once.
#include "failovers.h"
#include "loading.h"
#include "rest.h"
#include "status.h"
#include "watches.h"

enum {
    FILE_CHECK_MS = 2000,
    // A posted program is kept for this long while the file has another.
    FILE_DELAY_MS = 90000,
    // After this time in one call, the remaining Devices are read in the next.
    POLL_BUDGET_MS = 200,
};

static uint32_t file_check_at_ms, posted_at_ms, refused_id, awake_since_ms;
static uint8_t is_posted;
// The last call has ended with a rest.
static uint8_t is_resting;
// A tick has come since the last rest. The node may have given it for a change of the file or of a report.
static uint8_t may_be_woken;
// The file has been read since the last tick, and no posted program replaces it.
static uint8_t is_file_current;

// Returns 0 if the file has an invalid program.
static int follow_file(void) {
    file_check_at_ms = now_ms + FILE_CHECK_MS;
    if (read_file(sizeof(Header)) < sizeof(Header))
        return 0;
    uint32_t id = ((const Header *)inbox)->id;
    is_posted &= id != program.header.id && !is_due(posted_at_ms + FILE_DELAY_MS);
    is_file_current = !is_posted;
    if (is_posted || (program.end && (id == program.header.id || id == refused_id)) ||
        load(read_file(sizeof inbox)))
        return 1;
    refused_id = id;
    put(FLASH("the program in the annotation is invalid: "));
    put(FLASH("apply the rules again"));
    flush();
    return 0;
}

// Reads the clocks. Returns how much further the wall clock has advanced than the pod's, or -1 without one.
NOINLINE static int64_t read_clocks(void) {
    const int64_t pod_ms = k32_time_ms(), unix_ms = k32_unix_time_ms(), before = clock_offset_ms;
    const uint32_t last_call_ms = now_ms;
    now_ms = pod_ms;
    if (is_resting) {
        resume_watches(last_call_ms);
        awake_since_ms = now_ms;
    }
    is_resting = 0;
    clock_offset_ms = unix_ms ? unix_ms - pod_ms : 0;
    return unix_ms && before ? clock_offset_ms - before : -1;
}

// A thaw has no entry point of its own, so each call looks for one.
NOINLINE static void enter(void) {
    const int64_t before_ms = clock_offset_ms, step_ms = read_clocks();
    if (step_ms > MAX_MIGRATION_MS)
        begin_resuming(step_ms, 1);
    // The two clocks count their milliseconds at different moments.
    if (__builtin_llabs(clock_offset_ms - before_ms) > 1)
        is_settled = 0;
}

static int is_timer_due(void) {
    for (uint32_t i = 0; i < program.header.rules; i++) {
        const Action *wait = wait_of(i);
        if ((wait && is_due(rules[i].at_ms + wait->value)) ||
            (rules[i].edge == TIMING && is_due(rules[i].since_ms + program.rules[i].for_ms)))
            return 1;
    }
    return 0;
}

NOINLINE static void run(void) {
    const uint32_t start_ms = now_ms, count = program.header.devices;
    static uint32_t turn;
    // Without a wall clock, only a driver's clock shows a thaw. So one is read before a timer acts.
    int needs_clock = !clock_offset_ms && is_timer_due();
    for (uint32_t i = 0; i < count && now_ms - start_ms < POLL_BUDGET_MS; i++) {
        turn = (turn + 1) % count;
        const int has_clock = devices[turn].has_uptime && !devices[turn].is_failing;
        if (!is_due(devices[turn].poll_at_ms) && !(needs_clock && has_clock))
            continue;
        if (confirm(turn))
            continue;
        poll(turn);
        is_settled = 0;
        needs_clock &= !has_clock || devices[turn].is_failing;
    }
    is_settled &= !is_resuming && is_ready() && !is_due(settled_until_ms);
    if (!is_ready() || is_settled)
        return;
    obey_foreign_offs();
    if (pause_ms > MAX_MIGRATION_MS || has_failed_over)
        forget_stale_events();
    if (has_failed_over)
        complete_failover();
    for (uint32_t i = 0; pause_ms > MAX_SEQUENCE_PAUSE_MS && i < program.header.rules; i++)
        drop_sequence(i);
    pause_ms = is_estimate = 0;
    replay_presses();
    evaluate_and_settle();
    is_settled &= !is_resuming;
    is_resuming &= !is_ready();
}

// Returns whether an evaluation, a read or a check of the file is due. Sets `nearest_ms` for the next one.
NOINLINE static int has_work(void) {
    if (!is_settled || is_resuming)
        return 1;
    nearest_ms = LONGEST_REST_MS;
    int found = is_due(settled_until_ms) | (!is_file_current && is_due(file_check_at_ms));
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const uint32_t poll_at_ms = devices[device].poll_at_ms;
        found |= is_watched(device) ? (int32_t)(now_ms - poll_at_ms) >= 0 : is_due(poll_at_ms);
    }
    return found;
}

// Lets the node skip the ticks until there is work.
NOINLINE static void rest(void) {
    // After slow calls, an old event may still wait. A rest would make its change look recent.
    const int was_slow = now_ms - awake_since_ms > RESTED_LAG_MS;
    if ((may_be_woken || was_slow) && !has_work()) {
        may_be_woken = 0;
        check_watches();
        if (!is_file_current)
            follow_file();
    }
    is_resting = !has_work();
    if (is_resting)
        idle_until(now_ms + nearest_ms);
}

static int32_t refuse(int32_t status, const char *reason) {
    answer_begin(status, "text/plain");
    answer_text(reason);
    return status;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    read_clocks();
    return !follow_file();
}

// The node has just written the file from the annotation, so it is newer than any posted program.
K32_EXPORT("k32_restored") int32_t k32_restored(void) {
    const int has_clock = clock_offset_ms && k32_unix_time_ms();
    const int64_t step_ms = read_clocks();
    begin_resuming(has_clock ? __builtin_llabs(step_ms) : MAX_SEQUENCE_PAUSE_MS + 1, !has_clock);
    if (is_restored_from_periodic())
        begin_failover();
    is_posted = 0, file_check_at_ms = now_ms;
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    enter();
    may_be_woken = 1;
    is_file_current = 0;
    if (is_due(file_check_at_ms))
        follow_file();
    run();
    rest();
    return !is_ready();
}

// The next pod will not know where the sequences were.
K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    enter();
    uint32_t dropped = 0;
    for (uint32_t i = 0; i < program.header.rules; i++) {
        dropped |= wait_of(i) != 0;
        drop_sequence(i);
    }
    if (dropped)
        send_offs();
    return 0;
}

K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
    return size <= sizeof inbox ? inbox : 0;
}

static int belongs_to(uint32_t device, Text name) {
    const Text host = {device_name(device), output_suffix(device) - device_name(device)};
    uint32_t same = 0;
    while (same < host.length && same < name.length && host.at[same] == name.at[same])
        same++;
    return same == host.length && same == name.length;
}

K32_EXPORT("k32_event")
int32_t k32_event(const char *topic, uint32_t length, const char *payload, uint32_t payload_length) {
    (void)payload, (void)payload_length;
    Text name = {topic, length};
    cut(&name, '.');
    enter();
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (belongs_to(device, name)) {
            devices[device].has_events = 1;
            devices[device].poll_at_ms = now_ms;
        }
    run();
    rest();
    return 0;
}

NOINLINE static int is_pod_uid(const char *word, uint32_t length) {
    char uid[48];
    uid[variable(FLASH("POD_UID"), uid, sizeof uid - 1)] = 0;
    return *uid && text_is((Text){word, length}, uid);
}

// A bit for each sequence with the name, which is in `inbox`.
NOINLINE static uint64_t requested_sequences(const char *name, uint32_t length) {
    if (length >= MAX_PROGRAM_BYTES)
        return 0;
    __builtin_memmove(inbox, name, length); // out of the way of the log line
    inbox[length] = 0;
    return text_length(inbox) == length ? sequences_named(inbox) : 0;
}

// After an edit or a restart, only the reports tell what a sequence has turned on.
NOINLINE static void read_untried_devices(void) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (!devices[device].was_tried)
            poll(device);
}

// Responds with the reason why a sequence cannot start.
NOINLINE static int32_t refuse_start(uint32_t index) {
    answer_begin(409, "text/plain");
    is_answering = 1;
    if (ignores_start(index)) {
        put(FLASH("it is already running"));
    } else {
        put(FLASH("its 'if' is not true: "));
        put_cause(program.rules[index].condition);
    }
    put("\n");
    flush();
    is_answering = 0;
    return 409;
}

// Starts the first of these sequences whose `if` is true. Returns 0, or the status of the refusal that it has
// sent.
NOINLINE static int32_t start_by_request(uint64_t named) {
    run();
    if (!is_ready() || is_resuming)
        return refuse(503, FLASH("the rules have not read their Devices yet\n"));
    uint64_t rest = named;
    while (rest && truth_of(program.rules[__builtin_ctzll(rest)].condition) != YES)
        rest &= rest - 1;
    const uint32_t index = __builtin_ctzll(rest ? rest : named);
    if (!rest || ignores_start(index))
        return refuse_start(index);
    requested_start = index + 1;
    evaluate();
    is_settled = 0;
    return 0;
}

// As start_by_request, for all of these sequences.
static int32_t stop_by_request(uint64_t named) {
    stop_sequences(named, 0);
    run();
    return 0;
}

// A node's pod port has no authentication, so a new program must come with the pod's UID, which only API
// clients know. A start or a stop needs none, like the commands that the Devices take on that port.
K32_EXPORT("k32_handle") int32_t k32_handle(const char *request, uint32_t length) {
    Text body = {request, length}, target = cut(&body, '\n');
    Text method = cut(&target, ' ');
    while (cut(&body, '\n').length) // the headers
        ;
    enter();
    is_settled = 0;
    const int with_reasons = text_is(target, FLASH("/why"));
    const int is_post = text_is(method, FLASH("POST"));
    const int starts = text_is(target, FLASH("/start"));
    if (is_post && (starts || text_is(target, FLASH("/stop")))) {
        const uint64_t named = requested_sequences(body.at, body.length);
        if (!named)
            return refuse(404, FLASH("no sequence has this name\n"));
        read_untried_devices();
        const int32_t refusal = starts ? start_by_request(named) : stop_by_request(named);
        if (refusal)
            return refusal;
    } else if (!text_is(method, "GET")) {
        cut(&target, '/');
        if (!is_post || !is_pod_uid(target.at, target.length))
            return refuse(403, FLASH("use kube32-cli rules apply\n"));
        __builtin_memmove(inbox, body.at, body.length);
        if (!load(body.length))
            return refuse(400, FLASH("the program is invalid\n"));
        is_posted = 1, posted_at_ms = now_ms;
        run();
    }
    answer_status(with_reasons);
    return 200;
}
