#include "response_parser.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/net/head.hpp"
#include "kube32/proxy/pods.hpp"

#include <algorithm>
#include <cstdlib>

namespace kube32::kubelet {

namespace {

constexpr std::string_view status_line_prefix = "HTTP/";
constexpr std::string_view content_type_name = "Content-Type";

} // namespace

size_t ResponseParser::feed(std::string_view data) {
    size_t at = 0;
    while (at < data.size() && !is_complete() && !is_invalid()) {
        if (state_ == State::start) {
            at += take_start(data[at]) ? 1 : 0;
        } else if (state_ != State::body) {
            take_line_character(data[at++]);
        } else if (const size_t taken = take_body(data.substr(at))) {
            at += taken;
        } else {
            return at;
        }
    }
    return data.size();
}

void ResponseParser::finish() {
    if (state_ == State::start && !line_.empty()) {
        begin_without_head();
    }
    for (int line = 0; line < 2 && !has_head_; line++) { // the last line, and the empty one
        feed("\n");
    }
    state_ = has_head_ && !is_invalid() ? State::complete : State::invalid;
}

// False if the character is not part of a status line, and so belongs to a body without a head.
bool ResponseParser::take_start(char c) {
    const bool is_blank = c == ' ' || c == '\t' || c == '\r' || c == '\n';
    if (line_.empty() && is_blank) {
        return true;
    }
    if (c != status_line_prefix[line_.size()]) {
        begin_without_head();
        return false;
    }
    line_ += c;
    state_ = line_ == status_line_prefix ? State::status_line : State::start;
    return true;
}

void ResponseParser::begin_without_head() {
    status_ = 200;
    end_head();
    if (state_ == State::body) {
        take_body(line_);
    }
    line_.clear();
}

void ResponseParser::take_line_character(char c) {
    if (c != '\n') {
        line_ += c;
        state_ = line_.size() > abi::net_line_bytes ? State::invalid : state_;
        return;
    }
    const std::string_view line = stripped(line_);
    if (state_ == State::status_line) {
        take_status_line(line);
    } else if (state_ == State::header_line) {
        take_header(line);
    } else if (state_ == State::chunk_line) {
        take_chunk_line(line);
    } else if (line.empty()) { // the end of "100 Continue"
        state_ = State::start;
    }
    line_.clear();
}

void ResponseParser::take_status_line(std::string_view line) {
    consume_until(line, ' ');
    while (consume(line, " ")) {
    }
    const std::string_view digits = consume_digits(line);
    status_ = digits.size() == 3 ? uint32_t(parse_integer(digits).value_or(0)) : 0;
    const bool is_final = status_ >= 200 && status_ <= 599;
    state_ = is_final ? State::header_line : status_ == 100 ? State::interim_line : State::invalid;
}

void ResponseParser::take_header(std::string_view line) {
    if (line.empty()) {
        end_head();
        return;
    }
    const std::string_view name = stripped(consume_until(line, ':'));
    const std::string_view value = stripped(line);
    if (net::same_name(name, "content-length") && is_digits(value)) {
        remaining_ = uint64_t(parse_integer(value).value_or(INT64_MAX));
    }
    if (net::same_name(name, "transfer-encoding")) {
        is_chunked_ = net::same_name(value, "chunked");
    }
    const bool name_fits = !name.empty() && name.size() <= abi::header_name_bytes;
    const bool value_fits = !value.empty() && value.size() <= abi::header_value_bytes;
    const bool has_capacity = call_.answer_headers.size() < limits::pod_response_headers;
    if (name_fits && value_fits && has_capacity && !proxy::is_framing(name)) {
        call_.answer_headers.emplace_back(name, value);
    }
}

void ResponseParser::end_head() {
    bool has_type = false;
    for (const auto &header : call_.answer_headers) {
        has_type = has_type || net::same_name(header.first, content_type_name);
    }
    if (!has_type) {
        call_.answer_headers.emplace_back(content_type_name, std::string_view("text/html"));
    }
    has_head_ = true;
    const bool is_empty = remaining_ == 0U && !is_chunked_;
    const bool has_no_body = is_empty || call_.method == "HEAD" || proxy::has_no_body(status_);
    state_ = has_no_body ? State::complete : is_chunked_ ? State::chunk_line : State::body;
}

void ResponseParser::take_chunk_line(std::string_view line) {
    constexpr size_t most_digits = 8;
    if (line.empty()) { // it follows each chunk
        return;
    }
    const std::string digits(stripped(before_first(line, ';')));
    const bool is_hex = digits.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
    if (digits.empty() || digits.size() > most_digits || !is_hex) {
        state_ = State::invalid;
        return;
    }
    remaining_ = std::strtoul(digits.c_str(), nullptr, 16);
    state_ = remaining_ == 0U ? State::complete : State::body;
}

size_t ResponseParser::take_body(std::string_view data) {
    const auto wanted = size_t(std::min<uint64_t>(data.size(), remaining_.value_or(data.size())));
    const auto taken = size_t(std::max<int32_t>(call_.body(as_bytes(data.substr(0, wanted))), 0));
    if (remaining_) {
        *remaining_ -= taken;
    }
    if (remaining_ == 0U) {
        state_ = is_chunked_ ? State::chunk_line : State::complete;
    }
    return taken;
}

} // namespace kube32::kubelet
