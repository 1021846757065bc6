// The pod that serves a project's page, and records its history.
//
// A GET of any path returns the page. Everything else is a POST whose query names the operation, and whose
// first line is the signature. docs/internals/rules.md lists the operations.
#include "access.h"
#include "history.h"
#include "nonces.h"
#include "privacy.h"

static void set_header(const char *name, const char *value) {
    k32_resp_header(name, text_length(name), value, text_length(value));
}

static int32_t begin(int32_t status, const char *type) {
    answer_begin(status, type);
    set_header("Cache-Control", "no-store");
    set_header("X-Content-Type-Options", "nosniff");
    return status;
}

static int32_t begin_text(int32_t status) {
    return begin(status, "text/plain");
}

// A pod cannot see Accept-Encoding, and every browser takes gzip. The HTML has the rest of its policy.
static int32_t answer_file(const char *type, Span file) {
    begin(200, type);
    set_header("Content-Encoding", "gzip");
    set_header("Content-Security-Policy", "frame-ancestors 'none'");
    answer_content(file);
    return 200;
}

// The length comes first, so that no response can pass for that of another peer.
static void relay_response(void) {
    k32_resp_write(&response.length, sizeof response.length);
    k32_resp_write(buffer, response.length);
}

// The body has a number for each named output whose own report is wanted too. The pod's time comes
// last, so that it is recent.
static int32_t answer_state(Text body) {
    uint32_t outputs[OUTPUTS_PER_STATE];
    if (body.length > sizeof outputs || body.length % sizeof *outputs)
        return begin_text(400);
    const uint32_t output_count = body.length / sizeof *outputs;
    __builtin_memcpy(outputs, body.at, body.length);
    begin(200, CONTENT_TYPE);
    k32_resp_write(&content.version, sizeof content.version);
    for (uint32_t device = 0; device < content.devices; device++) {
        fetch(device, "/");
        filter_report(device);
        relay_response();
    }
    if (content.has_rules) {
        const int32_t status = fetch(content.devices, "/why");
        if (status == K32_ERR_TOOBIG || status == K32_ERR_NOMEM)
            fetch(content.devices, "/");
        if (content.is_public)
            filter_rules();
        relay_response();
    }
    for (uint32_t i = 0; i < output_count; i++) {
        fetch_output(outputs[i]);
        filter_report(content.devices + outputs[i]);
        relay_response();
    }
    response.length = format_number(buffer, k32_time_ms());
    relay_response();
    return 200;
}

static int32_t answer_nonce(void) {
    begin_text(200);
    k32_resp_write(buffer, issue_nonce(buffer));
    return 200;
}

// The client can sign the request again with a new nonce.
static int32_t answer_stale(void) {
    begin_text(401);
    answer_text("stale");
    return 401;
}

// The response names a new nonce, which spares the client a request.
static void accept_nonce(uint32_t count) {
    static const char name[] = "Next-Nonce";
    use_nonce(count);
    k32_resp_header(name, sizeof name - 1, scratch.mac, issue_nonce(scratch.mac));
}

static int32_t answer_login(const Signed *request, uint32_t count) {
    const uint32_t wait_s = seconds_until_next_guess();
    if (wait_s) {
        begin_text(429);
        answer_number(wait_s);
        return 429;
    }
    if (!log_in(request))
        return begin_text(401);
    accept_nonce(count);
    begin_text(200);
    k32_resp_write(session.salt, SALT_CHARS);
    return 200;
}

// For open pages of 0.9.0, which send their key and would then send the password. Another version makes them
// reload.
static int32_t answer_other_version(void) {
    const uint32_t version = ~content.version;
    begin(200, CONTENT_TYPE);
    k32_resp_write(&version, sizeof version);
    return 200;
}

// The body has the Device's name, and the command in the next line.
static int32_t answer_command(Text body) {
    const uint32_t device = device_named(cut(&body, '\n'));
    if (device == content.devices)
        return begin_text(404);
    if (!is_manual_command(body))
        return begin_text(400);
    // With 202, the output waits for its interlock, which its reason tells.
    const int32_t status = begin_text(call(device, "/", body) / 100 == 2 ? 200 : 502);
    k32_resp_write(buffer, response.length);
    return status;
}

// The body is the name of a sequence. With 409, the rules say why they did not start it.
static int32_t answer_sequence(const char *path, Text name) {
    if (!content.has_rules || !name.length)
        return begin_text(404);
    const int32_t status = call(content.devices, path, name);
    if (status != 409)
        return begin_text(status == 200 ? 200 : 502);
    begin_text(409);
    k32_resp_write(buffer, response.length);
    return 409;
}

// A page of another site can send this type only after a CORS preflight, which is never granted.
static int has_own_type(Text headers) {
    while (headers.length)
        if (text_is(cut(&headers, '\n'), "Content-Type: " CONTENT_TYPE))
            return 1;
    return 0;
}

// The value's `at` is null if the query lacks the parameter.
static Text parameter_of(Text query, const char *name) {
    while (query.length) {
        Text value = cut(&query, '&');
        if (text_is(cut(&value, '='), name))
            return value;
    }
    return (Text){0, 0};
}

// The parameter "at" is the time of the tap on the pod's clock. A time far ahead is from before a restart or
// a freeze of this pod.
static int is_late(Text query) {
    const Text time = parameter_of(query, "at");
    if (!time.at)
        return 0;
    const int64_t at = thousandths_of(time);
    return at == NO_VALUE || __builtin_llabs(k32_time_ms() - at / 1000) > COMMAND_MS;
}

static int32_t answer_operation(Request request) {
    Text body = request.body, parameters = request.query;
    const Text operation = cut(&parameters, '&'), first_line = cut(&body, '\n');
    const int is_login = text_is(operation, "login"), is_command = text_is(operation, "command");
    const int is_start = text_is(operation, "start"), is_stop = text_is(operation, "stop");
    const int is_state = text_is(operation, "state"), is_history = text_is(operation, "history");
    if (content.is_public && (is_login || is_command || is_start || is_stop))
        return begin_text(403);
    if (text_is(operation, "nonce"))
        return answer_nonce();
    const int is_trusted = is_from_cluster(request.headers, first_line);
    if (text_is(operation, "import"))
        return begin_text(is_trusted && advance() && import_series(body) ? 200 : 403);
    if (!content.is_public && !(is_history && is_trusted)) {
        const Signed signed_request = {request.query, first_line, body};
        const Text nonce = parameter_of(parameters, "nonce");
        if (!nonce.at)
            return is_state && first_line.length == SALT_CHARS ? answer_other_version() : begin_text(401);
        const uint32_t count = fresh_count(nonce);
        if (!count)
            return answer_stale();
        if (is_login)
            return answer_login(&signed_request, count);
        if (!is_signed_with_key(&signed_request))
            return begin_text(401);
        accept_nonce(count);
    }
    if (is_late(parameters))
        return begin_text(408);
    if (is_command)
        return answer_command(body);
    if (is_start || is_stop)
        return answer_sequence(is_start ? "/start" : "/stop", body);
    if (is_state)
        return answer_state(body);
    if (text_is(operation, "project"))
        return answer_file("text/plain", content.project);
    if (!is_history)
        return begin_text(404);
    account_for_pause();
    if (!advance())
        return begin_text(503);
    begin(200, CONTENT_TYPE);
    answer_history();
    return 200;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    read_content(&content, 0, sizeof content);
    clear_history();
    if (start_access())
        return 0;
    log_line(PASSWORD_VARIABLE " is missing, too short or too long");
    return 1;
}

K32_EXPORT("k32_restored") int32_t k32_restored(void) {
    revoke_nonces();
    resume_history();
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    if (is_unsaved)
        save_session();
    account_for_pause();
    if (advance())
        sample();
    return 0;
}

K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
    return size <= MAX_REQUEST_BYTES ? buffer : 0;
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t block, uint32_t length) {
    const Request request = read_request(block, length);
    if (text_is(request.method, "GET") || text_is(request.method, "HEAD"))
        return answer_file("text/html; charset=utf-8", content.html);
    if (!text_is(request.method, "POST") || !has_own_type(request.headers))
        return begin_text(403);
    return answer_operation(request);
}
