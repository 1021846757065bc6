// A libFuzzer target for all input of the rules module: programs, requests, events and Devices' reports.
// The input is a sequence of chunks: an operation, a 16-bit length, and that many bytes.
#include "main.c"

#include <stdlib.h>
#include <string.h>

static Text mounted, unread, response;
static int64_t pod_ms, wall_ms;
static int32_t http_status;

static uint32_t copy(void *to, uint32_t capacity, Text from) {
    uint32_t length = from.length < capacity ? from.length : capacity;
    if (length) // a module passes no buffer to ask whether a variable exists
        memcpy(to, from.at, length);
    return length;
}

static void check_output(const void *data, uint32_t length) {
    static char sink[LINE_BYTES];
    if (length > sizeof sink)
        abort();
    memcpy(sink, data, length);
}

int64_t k32_time_ms(void) {
    return pod_ms;
}

void k32_idle_until(uint32_t time_ms) {
    (void)time_ms;
}

int32_t k32_pod_serial(const char *name, uint32_t length) {
    check_output(name, length);
    return 0;
}

int64_t k32_unix_time_ms(void) {
    return wall_ms ? wall_ms + pod_ms : 0;
}

void k32_log(const char *data, uint32_t length) {
    check_output(data, length);
}

void k32_resp_begin(int32_t status, const char *type, uint32_t length) {
    (void)status;
    check_output(type, length);
}

int32_t k32_resp_write(const void *data, uint32_t length) {
    check_output(data, length);
    return (int32_t)length;
}

int32_t k32_env_get(const char *key, uint32_t key_length, char *out, uint32_t capacity) {
    check_output(key, key_length);
    const int is_failover = text_is((Text){key, key_length}, CHECKPOINT_VARIABLE) && pod_ms % 2;
    return (int32_t)copy(out, capacity, whole(is_failover ? "rules-periodic-x7k2p" : "uid"));
}

int32_t k32_fs_open(const char *path, uint32_t length, uint32_t flags) {
    (void)flags;
    check_output(path, length);
    unread = mounted;
    return 0;
}

int32_t k32_fs_read(int32_t file, void *out, uint32_t capacity) {
    (void)file;
    uint32_t length = copy(out, capacity, unread);
    unread.at += length, unread.length -= length;
    return (int32_t)length;
}

int32_t k32_fs_close(int32_t file) {
    return file;
}

int32_t k32_http_status(void) {
    return http_status;
}

int32_t k32_http_call(const char *method, uint32_t method_length, const char *url, uint32_t url_length,
                      const char *headers, uint32_t headers_length, const void *body, uint32_t body_length,
                      void *answer, uint32_t capacity, uint32_t *answer_length, uint32_t timeout_ms) {
    (void)method, (void)method_length, (void)headers, (void)headers_length, (void)timeout_ms;
    check_output(body, body_length);
    if (memchr(url, '.', url_length)) // an outside host
        abort();
    *answer_length = copy(answer, capacity, response);
    return http_status > 0 && response.length > capacity ? K32_ERR_TOOBIG : http_status;
}

// The module's own buffers hide a read past the input, so the parsers also get a copy of the exact size.
static void parse_alone(Text chunk) {
    char *exact = malloc(chunk.length + !chunk.length);
    Text input = {exact, copy(exact, chunk.length, chunk)};
    Program parsed;
    if (read_program(&parsed, exact, input.length))
        text_length(text_in(&parsed, NONE));
    thousandths_of(input);
    thousandths_of(member_of(member_of(input, "readings"), "presses"));
    free(exact);
}

static void deliver(const char *prefix, Text chunk, int is_event) {
    uint32_t start = text_length(prefix), length = start + chunk.length;
    char *buffer = k32_alloc(length + 1);
    if (!buffer)
        return;
    copy(buffer, start, whole(prefix));
    copy(buffer + start, chunk.length, chunk);
    if (is_event)
        k32_event(buffer, length, buffer + length, 0);
    else
        k32_handle(buffer, length);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    memset(&program, 0, sizeof program);
    memset(devices, 0, sizeof devices);
    memset(sent, 0, sizeof sent);
    memset((void *)requests, 0, MAX_DEVICES * sizeof *requests);
    memset(values, 0, sizeof values);
    memset(rules, 0, sizeof rules);
    utc_minute = minute = previous_minute = is_posted = refused_id = file_check_at_ms = pause_ms = 0;
    clock_offset_ms = is_estimate = has_failed_over = 0;
    unread_levels = settled_levels = foreign_offs = releases_due_at_ms = 0;
    memset(decisions, 0, sizeof decisions);
    mounted = response = whole("");
    pod_ms = 1, wall_ms = 1774745940000, http_status = 200;
    for (int chunks = 0; size >= 3 && chunks < 24; chunks++) {
        uint32_t length = data[1] | data[2] << 8;
        Text chunk = {(const char *)data + 3, length < size - 3 ? length : (uint32_t)size - 3};
        parse_alone(chunk);
        if (!program.end && data[0] % 8 > 1) // a node calls nothing else after a failed start
            return 0;
        switch (data[0] % 8) {
        case 0:
            deliver("POST /uid\n\n", chunk, 0);
            break;
        case 1:
            mounted = chunk;
            k32_init();
            break;
        case 2:
            response = chunk;
            break;
        case 3:
        case 4:
            deliver("", chunk, data[0] % 8 == 4);
            break;
        case 5:
            http_status = (int32_t[]){200, 503, 400, K32_ERR_TIMEOUT, 202, 409}[data[0] / 8 % 6];
            break;
        case 6:
            wall_ms = (int64_t)(data[0] / 8) * 300007000000;
            k32_restored();
            break;
        default:
            break;
        }
        pod_ms += (int64_t)1 << data[0] / 8;
        if (program.end)
            k32_tick(0);
        data += 3 + chunk.length, size -= 3 + chunk.length;
    }
    if (program.end)
        k32_stop();
    return 0;
}
