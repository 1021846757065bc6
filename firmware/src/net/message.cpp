// Messages on a connection.
#include "kube32/net/message.hpp"

#include "kube32/base/error.hpp"
#include "kube32/base/memory.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::net {

namespace {

constexpr size_t first_fill = 1024;
constexpr size_t longest_chunk_line = 256;
constexpr int most_trailers = 16;
// Small pieces go out together with the head or the marks around them, if there is memory for the copy.
constexpr size_t small_piece = 4096;

std::string hex_number(uint64_t value) {
    std::string text;
    do {
        text.insert(text.begin(), "0123456789abcdef"[value & 15]);
        value >>= 4;
    } while (value != 0);
    return text;
}

} // namespace

async::Task<bool> Reader::fill() {
    if (begin_ > 0) {
        buffer_.erase(0, begin_);
        begin_ = 0;
    }
    const size_t before = buffer_.size();
    if (before >= most_head_) {
        co_return false;
    }
    const size_t size = std::min(most_head_, std::max(first_fill, 2 * before));
    if (!memory::has_room_for(buffer_, size - before)) {
        co_return false;
    }
    buffer_.resize(size);
    const MutableBytes room(reinterpret_cast<uint8_t *>(buffer_.data()) + before, buffer_.size() - before);
    const int32_t got = co_await stream_.read(room);
    buffer_.resize(before + size_t(std::max<int32_t>(got, 0)));
    co_return got > 0;
}

void Reader::rest() {
    if (begin_ == buffer_.size()) {
        std::string().swap(buffer_); // an assignment would keep the memory
        begin_ = 0;
    }
}

async::Task<Reader::Found> Reader::head(std::string &text) {
    rest();
    if (buffer_.empty()) {
        co_await stream_.readable();
    }
    while (true) {
        while (buffered().substr(0, 2) == line_end) {
            begin_ += 2;
        }
        if (const size_t end = head_end(buffered())) {
            // A short head is copied, because a watch or a followed log would keep the whole buffer for long.
            if (begin_ == 0 && end == buffer_.size() && end > first_fill / 2) {
                text = std::exchange(buffer_, {});
            } else {
                text.clear();
                if (!memory::has_room_for(text, end)) {
                    co_return Found::broken;
                }
                text = buffered().substr(0, end);
                begin_ += end;
                rest();
            }
            co_return Found::head;
        }
        const bool began = !buffered().empty();
        if (buffered().size() >= most_head_) {
            co_return Found::too_large;
        }
        const bool more = co_await fill();
        if (!more) {
            co_return began ? Found::broken : Found::end;
        }
    }
}

async::Task<int32_t> Reader::piece(MutableBytes into, uint64_t most) {
    into = into.first(size_t(std::min<uint64_t>(into.size(), most)));
    const std::string_view held = buffered().substr(0, into.size());
    if (!held.empty()) {
        std::memcpy(into.data(), held.data(), held.size());
        begin_ += held.size();
        if (framing_.kind == Framing::Kind::length) { // the rest of it bypasses the buffer
            rest();
        }
        co_return int32_t(held.size());
    }
    const int32_t got = co_await stream_.read(into);
    co_return got;
}

async::Task<bool> Reader::line(std::string_view &text) {
    while (true) {
        const size_t end = buffered().find(line_end);
        // Its length alone decides, not how much of what follows has come: the last byte may begin its end.
        if (std::min(end, buffered().size() - size_t(buffered().ends_with('\r'))) > longest_chunk_line) {
            co_return false;
        }
        if (end != std::string_view::npos) {
            text = buffered().substr(0, end);
            begin_ += end + line_end.size();
            co_return true;
        }
        const bool more = co_await fill();
        if (!more) {
            co_return false;
        }
    }
}

// The size of the next chunk. The last one has none, and lines behind it that nobody reads.
async::Task<bool> Reader::chunk_begins() {
    std::string_view text;
    if (in_chunk_) { // the line end behind the chunk before
        const bool ended = co_await line(text);
        if (!ended || !text.empty()) {
            co_return false;
        }
    }
    const bool found = co_await line(text);
    text = text.substr(0, text.find(';'));
    while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) {
        text.remove_suffix(1);
    }
    if (!found || text.empty() || text.size() > 8) {
        co_return false;
    }
    left_ = 0;
    for (const char c : text) {
        const char *digit = std::strchr("0123456789abcdef", c >= 'A' && c <= 'F' ? c + 32 : c);
        if (digit == nullptr || *digit == 0) {
            co_return false;
        }
        left_ = left_ * 16 + uint64_t(digit - "0123456789abcdef");
    }
    in_chunk_ = true;
    if (left_ == 0) {
        int trailers = 0;
        do {
            const bool more = co_await line(text);
            if (!more || trailers++ > most_trailers) {
                co_return false;
            }
        } while (!text.empty());
        framing_ = {};
    }
    co_return true;
}

async::Task<int32_t> Reader::body(MutableBytes into) {
    if (framing_.kind == Framing::Kind::none) {
        co_return 0;
    }
    if (framing_.kind == Framing::Kind::chunked && left_ == 0) {
        const bool begins = co_await chunk_begins();
        if (!begins) {
            co_return -1;
        }
        if (framing_.kind == Framing::Kind::none) {
            co_return 0;
        }
    }
    const bool to_the_end = framing_.kind == Framing::Kind::to_the_end;
    const int32_t got = co_await piece(into, to_the_end ? UINT64_MAX : left_);
    if (to_the_end) {
        framing_.kind = got == 0 ? Framing::Kind::none : framing_.kind;
        co_return got;
    }
    if (got <= 0) {
        co_return -1; // it ends before its length
    }
    left_ -= uint64_t(got);
    if (left_ == 0 && framing_.kind == Framing::Kind::length) {
        framing_ = {};
    }
    co_return got;
}

void Writer::begin(std::string_view first_line) {
    head_ = first_line;
    head_ += line_end;
    chunked_ = false;
}

// An invalid header is omitted. It may come from a pod or a node, and a line break in it would end the head.
void Writer::header(std::string_view name, std::string_view value) {
    if (!is_token(name) || !is_value(value)) {
        return;
    }
    head_ += name;
    head_ += ": ";
    head_ += value;
    head_ += line_end;
}

void Writer::header(std::string_view name, uint64_t value) {
    std::string text;
    Field(static_cast<unsigned long long>(value)).append_to(text);
    header(name, text);
}

void Writer::body_of(uint64_t length) {
    header("Content-Length", length);
    head_ += line_end;
}

void Writer::body_in_chunks() {
    header("Transfer-Encoding", "chunked");
    head_ += line_end;
    chunked_ = true;
}

void Writer::no_body() {
    head_ += line_end;
}

void Writer::body_to_the_end() {
    header("Connection", "close");
    head_ += line_end;
}

async::Task<bool> Writer::write(Bytes piece) {
    if (piece.empty()) {
        co_return true; // an empty chunk would end the body
    }
    std::string before = std::exchange(head_, {});
    if (chunked_) {
        before += hex_number(piece.size());
        before += line_end;
    }
    std::string joined;
    const size_t joined_bytes = before.size() + piece.size() + line_end.size();
    const bool is_copy_cheap =
        joined_bytes <= first_fill || memory::has_free(memory::Work::grows, joined_bytes);
    if (piece.size() <= small_piece && is_copy_cheap && memory::has_room_for(joined, joined_bytes)) {
        joined.append(before).append(as_text(piece)).append(chunked_ ? line_end : std::string_view());
        std::string().swap(before);
        const bool sent = co_await stream_.write(as_bytes(joined));
        co_return sent;
    }
    const bool begun = co_await stream_.write(as_bytes(before));
    const bool sent = begun && co_await stream_.write(piece);
    const bool ended = sent && (!chunked_ || co_await stream_.write(as_bytes(line_end)));
    co_return ended;
}

async::Task<bool> Writer::flush() {
    const std::string head = std::exchange(head_, {});
    const bool sent = co_await stream_.write(as_bytes(head));
    co_return sent;
}

async::Task<bool> Writer::end() {
    std::string rest = std::exchange(head_, {});
    rest += chunked_ ? "0\r\n\r\n" : "";
    const bool sent = co_await stream_.write(as_bytes(rest));
    co_return sent;
}

} // namespace kube32::net
