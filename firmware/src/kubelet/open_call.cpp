#include "open_call.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// Appends what fits, and returns the count. An empty buffer always takes a little, so that the call advances.
size_t fill(std::string &buffer, Bytes data) {
    constexpr size_t least_bytes = 512;
    const size_t most_bytes = size_t(limits::pod_response_ahead_bytes) / 2;
    size_t count = std::min(data.size(), most_bytes - buffer.size());
    if (buffer.size() + count > least_bytes && !memory::has_room_for(buffer, count)) {
        count = std::min(count, std::max(buffer.capacity(), least_bytes) - buffer.size());
    }
    buffer += as_text(data.first(count));
    return count;
}

int32_t drain(std::string &buffer, MutableBytes into) {
    const size_t count = buffer.copy(reinterpret_cast<char *>(into.data()), into.size());
    buffer.erase(0, count);
    return int32_t(count);
}

} // namespace

OpenCall::OpenCall(async::Loop &loop, async::Signal &stir, uint32_t its_id, const wasm::CallStart &start)
    : id(its_id), timeout_ms(start.timeout_ms), began_ms(loop.now_ms()), request(start.call), loop_(loop),
      stir_(stir), pod_acted_(loop), unsent_(start.body_bytes), task_(loop) {
    body_bytes = start.body_bytes;
    roots = as_text(start.roots);
    verifies = (start.flags & abi::K32_HTTP_UNVERIFIED) == 0;
    stays_outside = (start.flags & abi::K32_HTTP_OUTSIDE) != 0;
    wants_head = true;
    is_stream = (start.flags & abi::K32_HTTP_STREAM) != 0;
    std::string_view *const views[] = {&request.method, &request.url, &request.headers, &request.chain,
                                       &roots};
    size_t size = 0;
    for (const std::string_view *view : views) {
        size += view->size();
    }
    texts_.reserve(size);
    for (std::string_view *view : views) {
        texts_ += *view;
        *view = std::string_view(texts_).substr(texts_.size() - view->size());
    }
}

int32_t OpenCall::stall() {
    is_stalled_ = true;
    return abi::K32_ERR_AGAIN;
}

// A server may respond before it has the whole body. The rest is then dropped.
int32_t OpenCall::send(Bytes data) {
    has_news_ = false;
    if (unsent_ >= 0 && int64_t(data.size()) > unsent_) {
        return abi::K32_ERR_INVAL;
    }
    if (result_ < 0 && !has_response_) {
        return result_;
    }
    const size_t count = has_response_ ? data.size() : fill(buffer_, data);
    if (count == 0 && !data.empty()) {
        return stall();
    }
    if (unsent_ >= 0) {
        unsent_ -= int64_t(count);
    } else if (data.empty()) {
        unsent_ = 0;
    }
    pod_acted_.set();
    return int32_t(count);
}

int32_t OpenCall::receive(MutableBytes into) {
    has_news_ = false;
    if (has_response_ && !buffer_.empty()) {
        pod_acted_.set();
        return drain(buffer_, into);
    }
    if (result_ != 0) {
        return std::min<int32_t>(result_, 0);
    }
    return unsent_ != 0 && !has_response_ ? int32_t(abi::K32_ERR_INVAL) : stall();
}

void OpenCall::advance() {
    if (std::exchange(is_stalled_, false)) {
        has_news_ = true;
        stir_.set();
    }
}

void OpenCall::wait_for_server() {
    leave();
    loop_.at(loop_.now_ms() + timeout_ms, *this);
}

// That time does not count against the timeout.
async::Task<void> OpenCall::wait_for_pod() {
    leave();
    pod_acted_.clear();
    co_await pod_acted_.wait();
}

void OpenCall::start(async::Task<void> task) {
    wait_for_server();
    task_.spawn(std::move(task));
}

async::Task<int32_t> OpenCall::read(MutableBytes into) {
    while (buffer_.empty() && unsent_ != 0) {
        co_await wait_for_pod();
    }
    wait_for_server();
    if (unsent_ != 0) {
        advance();
    }
    co_return drain(buffer_, into);
}

void OpenCall::begin(uint32_t, int64_t) {
    has_response_ = true;
    buffer_.clear();
}

async::Task<int32_t> OpenCall::write(Bytes piece) {
    while (true) {
        piece = piece.subspan(fill(buffer_, piece));
        advance();
        if (piece.empty()) {
            break;
        }
        co_await wait_for_pod();
    }
    wait_for_server();
    co_return 0;
}

void OpenCall::finish(int32_t result) {
    leave();
    result_ = result;
    advance();
}

void OpenCall::abort(int32_t error) {
    task_.close();
    finish(error);
}

} // namespace kube32::kubelet
