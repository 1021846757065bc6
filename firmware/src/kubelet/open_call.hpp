// A call of k32_http_open: the buffers between the pod and the task that makes it. It agrees with
// wasm/open_call.py.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/proxy/transfer.hpp"
#include "kube32/wasm/pod_services.hpp"

namespace kube32::kubelet {

class OpenCall final : public proxy::Transfer, private async::Loop::Timer {
  public:
    // It copies what it needs of `start`. `stir` is set when the pod should look at the call again.
    OpenCall(async::Loop &loop, async::Signal &stir, uint32_t its_id, const wasm::CallStart &start);

    // --- the pod's side, with the results of the host functions ---
    int32_t send(Bytes data);
    int32_t receive(MutableBytes into);
    bool is_stalled() const { return is_stalled_; }
    // Whether it has advanced after a stall, since the last time.
    bool take_news() { return std::exchange(has_news_, false); }

    // --- the task's side ---
    void start(async::Task<void> task);
    async::Task<int32_t> read(MutableBytes into) override;
    void begin(uint32_t status, int64_t length) override;
    async::Task<int32_t> write(Bytes piece) override;
    // With a status or an error. The pod first gets what has arrived.
    void finish(int32_t result);
    // As `finish`, but not for the task, which it ends.
    void abort(int32_t error);

    const uint32_t id;
    const uint32_t timeout_ms;
    const uint64_t began_ms;
    wasm::ServiceCall request;
    std::string cause;
    bool delays_freeze = true;

  private:
    void wake() override { abort(abi::K32_ERR_TIMEOUT); }
    void advance();
    void wait_for_server();
    async::Task<void> wait_for_pod();
    int32_t stall();

    async::Loop &loop_;
    async::Signal &stir_;
    async::Signal pod_acted_;
    std::string texts_;  // `request` and `roots` lead into it
    std::string buffer_; // of the request's body, and from `begin` on of the response
    int64_t unsent_;     // by the pod; -1 until it ends a body of unknown length
    int32_t result_ = 0; // 0 while the task runs
    bool has_response_ = false;
    bool is_stalled_ = false;
    bool has_news_ = false;
    async::Tasks task_;
};

} // namespace kube32::kubelet
