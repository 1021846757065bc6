#include "requests.hpp"

#include "response_parser.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/head.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// A response that is complete within this time goes out in one piece, with its length.
constexpr uint32_t flush_ms = 20;
constexpr uint32_t client_poll_ms = 5; // while the client has yet to read

void end_line(std::string &head, size_t start) {
    const auto is_break = [](char c) { return c == '\r' || c == '\n'; };
    std::replace_if(head.begin() + ptrdiff_t(start), head.end(), is_break, ' ');
    head += net::line_end;
}

std::string head_of(const Call &call) {
    std::string head = call.method;
    head.append(" ").append(call.target).append(" HTTP/1.1");
    end_line(head, 0);
    head += "Host: localhost\r\n";
    for (const std::string_view name : names::headers_for_pods) {
        const size_t start = head.size();
        for (const auto &[key, value] : call.headers) {
            if (value.empty() || !net::same_name(key, name)) {
                continue;
            }
            if (head.size() == start) {
                head.append(name).append(": ");
            } else {
                head += ", ";
            }
            head += value;
        }
        if (head.size() != start) {
            end_line(head, start);
        }
    }
    if (!call.body_in.empty() || WordList("POST PUT PATCH").has(call.method)) {
        head.append("Content-Length: ").append(decimal(int64_t(call.body_in.size()))).append(net::line_end);
    }
    head += "Connection: close\r\n\r\n";
    return head;
}

} // namespace

// The pod reads the request and writes the response. A call signals nothing to its pod, so a timer watches
// it.
class RequestConnection final : public Connection {
  public:
    RequestConnection(RequestPort &port, CallPtr call)
        : Connection(port.context_), port_(port), call_(std::move(call)), parser_(*call_) {
        port_.waiting_count_++;
        restart_deadline();
        wake_in(flush_ms);
    }
    ~RequestConnection() override { give_up(502, text::sockets::bad_response.text); }

    bool is_over() const { return is_over_; }
    uint64_t accepted_ms() const { return accepted_ms_; }

    void begin() {
        port_.waiting_count_--;
        port_.serving_.push_back(this);
        accepted_ms_ = loop_.now_ms();
        is_accepted_ = true;
        head_ = head_of(*call_);
        restart_deadline();
    }

    // The client gets no response from the pod, unless that has begun.
    void end(Refused why, int32_t error) {
        if (std::exchange(is_over_, true)) {
            return;
        }
        leave();
        call_->finish(why);
        if (is_accepted_) {
            std::erase(port_.serving_, this);
        } else {
            port_.waiting_count_--;
            call_.reset();
        }
        context_->wake(); // a freeze or a stop may have waited for it
        fail(error);
    }

    // The client gets this failure, or the end of a response that has begun.
    void give_up(uint32_t status, std::string_view cause) {
        if (!is_over_) {
            call_->failed_status = status;
            call_->cause = cause;
            call_->cut_off();
            end(Refused::call_failed, abi::K32_ERR_CONNRESET);
        }
    }

    int32_t send(Bytes data) override {
        const Bytes piece = data.first(std::min<size_t>(data.size(), limits::pod_socket_send_bytes));
        if (piece.empty() || is_over_) {
            return int32_t(piece.size());
        }
        const bool had_body = !call_->piece.empty();
        const size_t taken = call_->is_abandoned() ? piece.size() : parser_.feed(as_text(piece));
        restart_deadline();
        if (!had_body && call_->status == 0) {
            wake_in(flush_ms);
        }
        settle();
        if (!is_writable()) {
            wake();
        }
        return taken != 0 ? int32_t(taken) : int32_t(abi::K32_ERR_AGAIN);
    }

    int32_t receive(MutableBytes into) override {
        if (!is_readable() && !into.empty()) {
            return abi::K32_ERR_AGAIN;
        }
        size_t count = 0;
        size_t skipped = read_bytes_;
        for (const std::string *part : {&head_, &call_->body_in}) {
            const size_t start = std::min(skipped, part->size());
            count += part->copy(reinterpret_cast<char *>(into.data()) + count, into.size() - count, start);
            skipped -= start;
        }
        read_bytes_ += count;
        return int32_t(count);
    }

    void close() override {
        if (!is_over_) {
            parser_.finish();
            settle();
        }
    }

  private:
    bool is_readable() const override {
        return is_over_ || read_bytes_ < head_.size() + call_->body_in.size();
    }
    bool is_writable() const override { return is_over_ || call_->has_room(); }
    void restart_deadline() { deadline_ms_ = loop_.now_ms() + abi::net_request_ms; }

    void wake() override {
        if (!call_->piece.empty()) {
            send_head();
        }
        if (call_->is_abandoned()) {
            end(Refused::not_delivered, abi::K32_ERR_CONNRESET);
        } else if (parser_.has_head() || loop_.now_ms() < deadline_ms_) {
            wake_in(call_->has_room() ? flush_ms : client_poll_ms);
        } else if (is_accepted_) {
            give_up(504, text::sockets::no_response.text);
        } else {
            give_up(503, text::sockets::not_accepted.text);
        }
        refresh();
    }

    void send_head() {
        call_->status = parser_.status();
        call_->news.set();
    }

    // Ends the request if the response is complete or invalid.
    void settle() {
        if (parser_.is_invalid()) {
            give_up(502, text::sockets::bad_response.text);
        } else if (parser_.is_complete()) {
            send_head();
            end(Refused::no, 0);
        }
    }

    RequestPort &port_;
    CallPtr call_; // nullptr if it has ended without being accepted
    ResponseParser parser_;
    std::string head_;
    size_t read_bytes_ = 0; // of the head and the body
    uint64_t deadline_ms_ = 0;
    uint64_t accepted_ms_ = 0;
    bool is_accepted_ = false;
    bool is_over_ = false; // its client needs nothing more
};

RequestPort::RequestPort(SocketContext &context, uint32_t body_bytes)
    : context_(context), body_bytes_(body_bytes) {}

RequestPort::~RequestPort() {
    refuse_waiting(Refused::not_delivered);
}

void RequestPort::add(const CallPtr &call) {
    if (call->body_in.size() > body_bytes_) {
        wasm::refuse_as_too_large(*call, body_bytes_);
        call->finish(Refused::no);
        return;
    }
    forget_ended();
    waiting_.push_back(std::make_unique<RequestConnection>(*this, call));
    context_.wake();
}

void RequestPort::refuse_waiting(Refused why) {
    for (const auto &request : waiting_) {
        request->end(why, abi::K32_ERR_CONNRESET);
    }
    waiting_.clear();
}

bool RequestPort::has_open_request(uint64_t accepted_since_ms) const {
    return !serving_.empty() && serving_.back()->accepted_ms() >= accepted_since_ms;
}

void RequestPort::end_accepted() {
    while (!serving_.empty()) {
        serving_.back()->give_up(504, text::sockets::no_response.text);
    }
}

std::unique_ptr<Connection> RequestPort::accept() {
    forget_ended();
    std::unique_ptr<RequestConnection> request = std::move(waiting_.front());
    forget_ended();
    request->begin();
    return request;
}

void RequestPort::forget_ended() {
    std::erase_if(waiting_, [](const auto &request) { return request == nullptr || request->is_over(); });
}

} // namespace kube32::kubelet
