// Events and channels: k32_event_emit, k32_publish, kube32_channel_*, k32_interlock. Of a channel only its
// opening needs the grant.
#include "host_call.hpp"

#include "kube32/formats/utf8.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::wasm {

using namespace abi;

// The message's length, also when nobody listens.
uint64_t HostCall::publish(uint32_t most) {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (a[1] == 0 || a[1] > topic_bytes || a[3] > most || !memory.holds(a[0], a[1]) ||
        !memory.holds(a[2], a[3]) || !is_utf8(text(a[0], a[1]))) {
        return result(K32_ERR_INVAL);
    }
    // The error is that of the rate limit, so only the log can tell the two apart.
    if (a[3] > limits::pod_payload_bytes && is_first_denial()) {
        services().log(filled(kube32::text::statuses::event_too_large,
                              {Field(unsigned(a[3])), Field(unsigned(limits::pod_payload_bytes))}));
    }
    const int32_t error = services().publish(text(a[0], a[1]), bytes(a[2], a[3]));
    return result(error < 0 ? error : int32_t(a[3]));
}

uint64_t HostCall::k32_event_emit() {
    return publish(event_bytes);
}

uint64_t HostCall::k32_publish() {
    return publish(message_bytes);
}

// The name ends with a 0 byte.
uint64_t HostCall::kube32_channel_open() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (!memory.holds(a[0], 1)) {
        return result(K32_ERR_FAULT);
    }
    const auto seen = uint32_t(std::min<uint64_t>(memory.size - a[0], limits::pod_channel_name_bytes + 1));
    const std::string_view raw = text(a[0], seen);
    const size_t end = raw.find('\0');
    if (end == std::string_view::npos) {
        return result(seen > limits::pod_channel_name_bytes ? K32_ERR_INVAL : K32_ERR_FAULT);
    }
    const std::string_view name = raw.substr(0, end);
    return result(is_utf8(name) ? services().channels().open(name) : int32_t(K32_ERR_INVAL));
}

uint64_t HostCall::kube32_channel_send() {
    return result(memory.holds(a[1], a[2]) ? services().channels().send(a[0], bytes(a[1], a[2]))
                                           : int32_t(K32_ERR_FAULT));
}

uint64_t HostCall::kube32_channel_recv() {
    return memory.holds(a[1], a[2]) ? receive(int32_t(a[3]) > 0, K32_ERR_AGAIN) : result(K32_ERR_FAULT);
}

// The oldest message, cut to the buffer. Without one the call waits, or gives `otherwise`.
uint64_t HostCall::receive(bool waits, int32_t otherwise) {
    int32_t error = 0;
    const std::optional<std::string> message = services().channels().receive(a[0], error);
    if (message) {
        const auto copied = uint32_t(std::min<size_t>(message->size(), a[2]));
        write(a[1], as_bytes(*message).first(copied));
        return copied;
    }
    if (error == K32_ERR_AGAIN) {
        return waits ? pause({Wish::Kind::message, a[3], a[0], {}}) : result(otherwise);
    }
    return result(error);
}

uint64_t HostCall::kube32_channel_close() {
    return result(services().channels().close(a[0]));
}

uint64_t HostCall::k32_interlock() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (!memory.holds(a[0], a[1])) {
        return result(K32_ERR_FAULT);
    }
    return result(services().channels().interlock(text(a[0], a[1]), a[2]));
}

} // namespace kube32::wasm
