// A pod's HTTP calls. k32_http_call pauses until the node has the response, and k32_http_open does not.
#include "host_call.hpp"

namespace kube32::wasm {

using namespace abi;

namespace {

bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

// Takes from the front what `fits`; how many characters these were.
template <class Fits> size_t skip(std::string_view &text, Fits fits) {
    const size_t count = size_t(std::find_if_not(text.begin(), text.end(), fits) - text.begin());
    text.remove_prefix(count);
    return count;
}

// http://HOST[:PORT][/...], with a port of 1 to 65535.
bool is_url(std::string_view url) {
    for (const std::string_view scheme : {"https://", "http://"}) {
        if (url.substr(0, scheme.size()) != scheme) {
            continue;
        }
        url.remove_prefix(scheme.size());
        if (skip(url, [](char c) { return is_letter(c) || is_digit(c) || c == '.' || c == '-'; }) == 0) {
            return false;
        }
        if (!url.empty() && url[0] == ':') {
            url.remove_prefix(1);
            uint32_t port = 0;
            const size_t digits = skip(url, [&port](char c) {
                port = is_digit(c) && port < 100000 ? 10 * port + uint32_t(c - '0') : port;
                return is_digit(c);
            });
            if (digits == 0 || digits > 5 || port == 0 || port > 65535) {
                return false;
            }
        }
        const bool path = url.empty() || url[0] == '/' || url[0] == '?' || url[0] == '#';
        return path && std::all_of(url.begin(), url.end(), [](char c) { return c > 0x20 && c < 0x7F; });
    }
    return false;
}

} // namespace

// From the method, the URL and the headers at `at`, whose ranges have been checked. False if one is invalid.
bool HostCall::read_call(const uint32_t *at, ServiceCall &call) {
    const std::string_view url = text(at[2], at[3]);
    call.method = text(at[0], at[1]);
    call.url = url.substr(0, url.find('#'));
    call.headers = text(at[4], at[5]);
    if (const Request *request = host.response_.request) {
        for (const RequestHeader &header : request->headers) {
            if (same_name(header.name, header_chain)) {
                call.chain = header.value;
                break;
            }
        }
    }
    return std::all_of(call.method.begin(), call.method.end(), is_letter) && is_url(url);
}

uint64_t HostCall::k32_http_call() {
    host.http_status_ = 0;
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    const struct {
        uint32_t place;
        uint32_t least;
        uint32_t most;
    } ranges[] = {{0, 1, method_bytes},
                  {2, 1, url_bytes},
                  {4, 0, call_headers_bytes},
                  {6, 0, request_bytes},
                  {8, 0, ~0u}};
    for (const auto &range : ranges) {
        const uint32_t length = a[range.place + 1];
        if (length < range.least || length > range.most || !memory.holds(a[range.place], length)) {
            return result(K32_ERR_FAULT);
        }
    }
    if (!memory.holds(a[10], 4)) {
        return result(K32_ERR_FAULT);
    }
    Wish wish{Wish::Kind::answer, call_timeout_ms, 0, {}};
    if (!read_call(a, wish.call)) {
        return result(K32_ERR_INVAL);
    }
    if (int32_t(a[11]) > 0) {
        wish.ms = std::min(a[11], call_timeout_max_ms);
    }
    wish.call.body = bytes(a[6], a[7]);
    wish.call.capacity = a[9];
    return pause(wish);
}

// The status of the answer, or an error. As much of the body as fits is copied in any case.
uint64_t HostCall::answered(const Outcome &outcome) {
    const int32_t status = outcome.late ? int32_t(K32_ERR_TIMEOUT) : outcome.status;
    const Bytes body = outcome.late ? Bytes() : outcome.body;
    host.http_status_ = std::max<int32_t>(status, 0);
    const Bytes copied = body.first(std::min<size_t>(body.size(), a[9]));
    write(a[8], copied);
    write_u32(a[10], uint32_t(copied.size()));
    return result(body.size() > a[9] && status > 0 ? int32_t(K32_ERR_TOOBIG) : status);
}

uint64_t HostCall::k32_pod_serial() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (a[1] > url_bytes || !memory.holds(a[0], a[1])) {
        return result(K32_ERR_FAULT);
    }
    return result(services().pod_serial(text(a[0], a[1])));
}

uint64_t HostCall::k32_http_status() {
    return result(host.http_status_);
}

uint64_t HostCall::k32_http_open() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    for (uint32_t place = 1; place <= 7; place += 2) {
        if (!memory.holds(a[place], a[place + 1])) {
            return result(K32_ERR_FAULT);
        }
    }
    if (a[2] > method_bytes || uint64_t(a[4]) + a[6] > open_request_bytes || a[8] > net_roots_bytes) {
        return result(K32_ERR_NAMETOOLONG);
    }
    CallStart start{{}, bytes(a[7], a[8]), int32_t(a[9]), a[10], a[11]};
    constexpr uint32_t known_flags =
        K32_HTTP_STREAM | K32_HTTP_MAY_WAIT | K32_HTTP_UNVERIFIED | K32_HTTP_OUTSIDE;
    const bool has_unknown_flags = (start.flags & ~known_flags) != 0;
    if (a[2] == 0 || !read_call(a + 1, start.call) || start.body_bytes < -1 || has_unknown_flags) {
        return result(K32_ERR_INVAL);
    }
    if (start.timeout_ms > call_timeout_max_ms || uint32_t(start.body_bytes) > stream_bytes) {
        start.flags |= K32_HTTP_STREAM;
    }
    const uint32_t most_ms = (start.flags & K32_HTTP_STREAM) != 0 ? stream_timeout_ms : call_timeout_max_ms;
    start.timeout_ms = start.timeout_ms == 0 ? most_ms : std::min(start.timeout_ms, most_ms);
    return result(services().open_call(a[0], start));
}

uint64_t HostCall::k32_http_send() {
    if (!memory.holds(a[1], a[2])) {
        return result(K32_ERR_FAULT);
    }
    return result(services().send_to_call(a[0], bytes(a[1], a[2])));
}

uint64_t HostCall::k32_http_recv() {
    if (!memory.holds(a[1], a[2])) {
        return result(K32_ERR_FAULT);
    }
    if (a[3] != 0 && a[3] != K32_HTTP_STREAM && a[3] != K32_HTTP_AWAIT) {
        return result(K32_ERR_INVAL);
    }
    return result(services().receive_from_call(a[0], room(a[1], a[2]), a[3]));
}

uint64_t HostCall::k32_http_wait() {
    if (!services().is_call_stalled(a[0])) {
        return 0;
    }
    return pause({Wish::Kind::news, std::min(a[1], call_timeout_max_ms), 0, {}});
}

uint64_t HostCall::k32_http_close() {
    services().close_call(a[0]);
    return 0;
}

} // namespace kube32::wasm
