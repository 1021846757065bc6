// The caller's end of a pod's HTTP call: it gives the request's body, and takes the response.
#pragma once

#include "kube32/net/message.hpp"
#include "kube32/proxy/pods.hpp"

namespace kube32::proxy {

class Transfer : public net::BodySource {
  public:
    // `write` returns this if it wants no more of the response.
    static constexpr int32_t enough = 1;

    // The response has begun. `length` is that of its body, or -1.
    virtual void begin(uint32_t status, int64_t length) = 0;
    // Takes the next piece: of the head if `wants_head`, and then of the body. Returns 0, `enough` or an
    // error of the pod ABI.
    virtual async::Task<int32_t> write(Bytes piece) = 0;

    int64_t body_bytes = 0;           // that `read` gives; -1 if unknown
    std::string_view roots;           // for an HTTPS server, instead of the public ones and the cluster's
    uint32_t most_bytes = UINT32_MAX; // of the response's body, for k32_http_call
    bool verifies = true;
    bool stays_outside = false; // it follows a redirect, so it must not reach the cluster
    bool wants_head = false;
    bool is_stream = false; // it may last long, so it must leave a slot to others

  protected:
    ~Transfer() = default;
};

// That of k32_http_call. `into` gets the response's body, and at most one byte more than `capacity`.
class WholeTransfer final : public Transfer {
  public:
    WholeTransfer(Bytes body, uint32_t capacity, std::string &into);
    async::Task<int32_t> read(MutableBytes into) override;
    void begin(uint32_t status, int64_t length) override;
    async::Task<int32_t> write(Bytes piece) override;

  private:
    Bytes unsent_;
    std::string &into_;
};

// These return 0 or an error of the pod ABI.
async::Task<int32_t> read_whole_body(Transfer &transfer, std::string &into);
async::Task<int32_t> pass_body(net::BodySource &body, Transfer &transfer);

// The head of a response that has no reason phrase of its own.
std::string head_text(uint32_t status, const Headers &headers);

} // namespace kube32::proxy
