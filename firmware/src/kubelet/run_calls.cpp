// The HTTP calls that a pod has begun with k32_http_open.
#include "run.hpp"

#include "sockets/table.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/time.hpp"

#include <algorithm>

namespace kube32::kubelet {

OpenCall *Run::find_call(uint32_t id) {
    const auto found = std::ranges::find(open_calls_, id, &OpenCall::id);
    return found == open_calls_.end() ? nullptr : &*found;
}

int32_t Run::open_call(uint32_t id, const wasm::CallStart &start) {
    if (find_call(id) != nullptr) {
        return abi::K32_ERR_EXIST;
    }
    // Otherwise a pod that calls in a loop would never be between two calls. One that is responding to a
    // request may need the call for that.
    if ((start.flags & abi::K32_HTTP_MAY_WAIT) != 0 && is_closing() && !has_socket_request()) {
        return abi::K32_ERR_AGAIN;
    }
    if (open_calls_.size() == abi::open_calls) {
        return abi::K32_ERR_MFILE;
    }
    // The call's task copies the URL and the headers twice more. A Device's command must pass while the heap
    // is low.
    constexpr size_t unchecked_bytes = 256;
    const size_t text_bytes = start.call.url.size() + start.call.headers.size() + start.roots.size();
    if (text_bytes > unchecked_bytes && !memory::has_room(memory::Work::queues, 3 * text_bytes)) {
        return abi::K32_ERR_NOMEM;
    }
    OpenCall &call = open_calls_.emplace_back(loop_, stir_, id, start);
    call.start(carry(call));
    return 0;
}

async::Task<void> Run::carry(OpenCall &call) {
    co_await loop_.turn_of_others(); // not on the stack of the pod's call
    std::string pod = (*settings_.object)->name();
    const int32_t result = co_await node_.ask_service(publisher_->space(), std::move(pod), call.request, call,
                                                      call.timeout_ms, call.cause);
    call.finish(result);
    failed_calls_ += result >= 400;
}

int32_t Run::logged(OpenCall &call, int32_t result) {
    if (result < 0 && result != abi::K32_ERR_AGAIN) {
        failed_calls_++;
        log_failed_call(call.request.url, result, call.cause);
    }
    return result;
}

int32_t Run::send_to_call(uint32_t id, Bytes data) {
    OpenCall *call = find_call(id);
    return call == nullptr ? int32_t(abi::K32_ERR_CONNRESET) : logged(*call, call->send(data));
}

int32_t Run::receive_from_call(uint32_t id, MutableBytes into, uint32_t flags) {
    OpenCall *call = find_call(id);
    if (call == nullptr) {
        return abi::K32_ERR_CONNRESET;
    }
    if (flags != 0) {
        call->delays_freeze = flags == abi::K32_HTTP_AWAIT;
    }
    if (into.empty()) {
        return 0;
    }
    const int32_t result = call->receive(into);
    if (result <= 0 && result != abi::K32_ERR_AGAIN && result != abi::K32_ERR_INVAL) {
        call->delays_freeze = false; // the pod has the whole outcome
    }
    return logged(*call, result);
}

bool Run::is_call_stalled(uint32_t id) {
    const OpenCall *call = find_call(id);
    return call != nullptr && call->is_stalled();
}

void Run::close_call(uint32_t id) {
    open_calls_.remove_if([id](const OpenCall &call) { return call.id == id; });
}

// When the oldest outbound call began that a freeze waits for, or ReplyWait::never. k32_http_call always
// counts as slow, because no request can start before it returns anyway.
uint64_t Run::calling_since_ms() const {
    if (stopping_ || ignores_calls_ || holds(start)) {
        return ReplyWait::never;
    }
    uint64_t oldest = sockets_ ? sockets_->awaited_since_ms() : ReplyWait::never;
    for (const OpenCall &call : open_calls_) {
        oldest = call.delays_freeze ? std::min(oldest, call.began_ms) : oldest;
    }
    return is_in_http_call_ ? 0 : oldest;
}

bool Run::awaits_call() const {
    return calling_since_ms() != ReplyWait::never;
}

// Whether the pod takes no new work, because it is frozen or about to be.
bool Run::is_closing() const {
    if (holders_ == 0) {
        return false;
    }
    const bool has_slow_call = time_between(calling_since_ms(), loop_.now_ms()) >= limits::pod_slow_call_ms;
    return !has_slow_call || is_frozen() || holds(fence);
}

// The pod sees a lost connection in each.
void Run::end_calls() {
    for (OpenCall &call : open_calls_) {
        if (call.delays_freeze) {
            call.abort(abi::K32_ERR_CONNRESET);
        }
    }
    if (sockets_) {
        sockets_->end_awaited();
    }
    is_in_http_call_ = false;
    has_ended_call_ = true;
    stir_.set();
}

// A stream's peer may be all that keeps the running call from returning. Returns whether there was any.
bool Run::end_streams() {
    bool has_any = served_ && served_->status != 0;
    if (has_any) {
        served_->close();
    }
    for (OpenCall &call : open_calls_) {
        if (!call.delays_freeze) {
            call.abort(abi::K32_ERR_CONNRESET);
            has_any = true;
        }
    }
    return has_any;
}

} // namespace kube32::kubelet
