// Parses the HTTP response that a pod writes to a socket, as leniently as a browser. It agrees with
// kubelet/_sockets/response.py.
#pragma once

#include "../call.hpp"

#include <optional>

namespace kube32::kubelet {

// It puts the headers and the decoded body into the call, but leaves the call's status to its owner.
class ResponseParser {
  public:
    explicit ResponseParser(Call &call) : call_(call) {}

    // Returns how many bytes it took, which are fewer if the client has to read first.
    size_t feed(std::string_view data);
    // The pod has closed the socket. Afterwards the response is complete or invalid.
    void finish();

    uint32_t status() const { return status_; }
    bool has_head() const { return has_head_; }
    bool is_complete() const { return state_ == State::complete; }
    bool is_invalid() const { return state_ == State::invalid; }

  private:
    enum class State : uint8_t {
        start,
        status_line,
        interim_line,
        header_line,
        chunk_line,
        body,
        complete,
        invalid
    };

    bool take_start(char c);
    void begin_without_head();
    void take_line_character(char c);
    void take_status_line(std::string_view line);
    void take_header(std::string_view line);
    void end_head();
    void take_chunk_line(std::string_view line);
    size_t take_body(std::string_view data);

    Call &call_;
    std::string line_;
    std::optional<uint64_t> remaining_; // of the body or the chunk; nothing if only the close ends it
    uint32_t status_ = 0;
    State state_ = State::start;
    bool has_head_ = false;
    bool is_chunked_ = false;
};

} // namespace kube32::kubelet
