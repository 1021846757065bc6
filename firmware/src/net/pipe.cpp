// Each direction has a bounded buffer, which takes memory only while it holds bytes.
#include "kube32/net/pipe.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/net/server.hpp"

#include <algorithm>

namespace kube32::net {

namespace {

constexpr size_t pipe_buffer_bytes = 4096;

struct PipeBuffer {
    explicit PipeBuffer(async::Loop &loop) : changed(loop) {}
    async::Signal::Wait next_change() {
        changed.clear();
        return changed.wait();
    }
    void close() {
        is_closed = true;
        changed.set();
    }

    std::string bytes;
    bool is_closed = false;
    async::Signal changed;
};

class PipeStream final : public Stream {
  public:
    PipeStream(async::Loop &loop, std::shared_ptr<PipeBuffer> in, std::shared_ptr<PipeBuffer> out,
               std::string_view peer)
        : loop_(loop), in_(std::move(in)), out_(std::move(out)), peer_(peer) {}
    ~PipeStream() override {
        in_->close();
        out_->close();
    }

    async::Task<void> readable() override {
        while (is_quiet()) {
            co_await in_->next_change();
        }
    }
    async::Task<int32_t> read(MutableBytes into) override {
        co_await loop_.fair_turn();
        co_await readable();
        const size_t size = in_->bytes.copy(reinterpret_cast<char *>(into.data()), into.size());
        if (in_->bytes.erase(0, size).empty()) {
            std::string().swap(in_->bytes);
        }
        in_->changed.set();
        co_return int32_t(size);
    }
    async::Task<bool> write(Bytes data) override {
        while (!data.empty() && !out_->is_closed) {
            const size_t size = std::min(data.size(), pipe_buffer_bytes - out_->bytes.size());
            if (size == 0) {
                co_await out_->next_change();
                continue;
            }
            out_->bytes += as_text(data.first(size));
            out_->changed.set();
            data = data.subspan(size);
        }
        co_return data.empty();
    }
    bool is_quiet() override { return in_->bytes.empty() && !in_->is_closed; }
    void hang_up() override { in_->close(); }
    std::string_view peer_name() const override { return peer_; }
    std::string peer_address() const override { return "127.0.0.1"; }

  private:
    async::Loop &loop_;
    const std::shared_ptr<PipeBuffer> in_;
    const std::shared_ptr<PipeBuffer> out_;
    const std::string_view peer_;
};

} // namespace

Result<std::unique_ptr<Stream>> connect(async::Loop &loop, const PipePort &port) {
    if (port.server == nullptr) {
        return Error(ErrorKind::io, "Connection refused").with_cause(ErrorCause::connection_refused);
    }
    const auto requests = std::make_shared<PipeBuffer>(loop);
    const auto responses = std::make_shared<PipeBuffer>(loop);
    port.server->adopt(std::make_unique<PipeStream>(loop, requests, responses, port.client_name));
    return std::unique_ptr<Stream>(std::make_unique<PipeStream>(loop, responses, requests, ""));
}

} // namespace kube32::net
