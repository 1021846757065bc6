// A request on its way through a pod, and the answer on its way back.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/wasm/pod_services.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace kube32::kubelet {

// What kept a request from being answered by the pod.
enum class Refused : uint8_t { no, not_running, frozen, busy, no_handler, not_delivered, call_failed };

// Both the pod's run and the connection hold it: either may go first.
class Call final : public wasm::Client {
  public:
    explicit Call(async::Loop &loop) : news(loop) {}

    std::string method;
    std::string target;
    std::vector<std::pair<std::string, std::string>> headers;
    std::string body_in;

    // What the pod gets. It leads into this object.
    const wasm::Request &request() {
        headers_.clear();
        for (const auto &[name, value] : headers) {
            headers_.push_back({name, value});
        }
        request_ = {method, target, headers_, as_bytes(body_in)};
        return request_;
    }

    // The answer so far. `status` is 0 before its head.
    uint32_t status = 0;
    wasm::ResponseHeaders answer_headers;
    std::string piece;   // of the body, which the client has not got yet
    bool ended = false;  // nothing more comes
    bool is_own = false; // the node's answer in the place of the pod
    bool is_cut_off = false;
    Refused refused = Refused::no;
    std::string cause; // of call_failed
    uint32_t failed_status = 0;
    async::Signal news; // something of this has changed

    // The client has gone.
    void abandon() {
        abandoned_ = true;
        piece.clear();
    }
    bool is_abandoned() const { return abandoned_; }
    // The node no longer waits for this client. A further write fails, and leaves the response cut off.
    void close() { is_closed_ = true; }
    bool has_room() const { return abandoned_ || is_closed_ || piece.size() < ahead_bytes_; }
    void finish(Refused why) {
        refused = why;
        ended = true;
        news.set();
    }

    void head(uint32_t code, const wasm::ResponseHeaders &all) override {
        status = code;
        answer_headers = all;
        news.set();
    }
    int32_t body(Bytes data) override {
        if (abandoned_ || is_closed_) {
            is_cut_off = true;
            return -1;
        }
        const auto fitting = [&] {
            return std::min(data.size(), ahead_bytes_ - std::min(ahead_bytes_, piece.size()));
        };
        if (!memory::has_room_for(piece, fitting())) { // the pod waits for its client more often instead
            ahead_bytes_ = std::max(piece.capacity(), least_ahead_bytes);
        }
        const size_t taken = fitting();
        piece += as_text(data.first(taken));
        news.set();
        return int32_t(taken);
    }
    void end() override { news.set(); }
    void cut_off() override { is_cut_off = true; }
    void answer(uint32_t code, std::string_view text) override {
        status = code;
        answer_headers = {{"Content-Type", "application/json"}};
        piece = text;
        is_own = true;
        news.set();
    }

  private:
    static constexpr size_t least_ahead_bytes = 512;

    size_t ahead_bytes_ = limits::pod_response_ahead_bytes;
    std::vector<wasm::RequestHeader> headers_;
    wasm::Request request_;
    bool abandoned_ = false;
    bool is_closed_ = false;
};
using CallPtr = std::shared_ptr<Call>;

} // namespace kube32::kubelet
