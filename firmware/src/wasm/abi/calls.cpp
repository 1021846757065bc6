// k32_http_call: a pod asks a Service. The call pauses until the node has the answer.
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
    const std::string_view method = text(a[0], a[1]);
    const std::string_view url = text(a[2], a[3]);
    if (!std::all_of(method.begin(), method.end(), is_letter) || !is_url(url)) {
        return result(K32_ERR_INVAL);
    }
    Wish wish{Wish::Kind::answer, call_timeout_ms, 0, {}};
    if (int32_t(a[11]) > 0) {
        wish.ms = std::min(a[11], call_timeout_max_ms);
    }
    wish.call = {method, url.substr(0, url.find('#')), text(a[4], a[5]), bytes(a[6], a[7]), a[9], {}};
    if (const Request *request = host.response_.request) {
        for (const RequestHeader &header : request->headers) {
            if (same_name(header.name, header_chain)) {
                wish.call.chain = header.value;
                break;
            }
        }
    }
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

} // namespace kube32::wasm
