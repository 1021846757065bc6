// Messages of HTTP/1.1 on one connection: heads, and bodies in pieces, both ways.
#pragma once

#include "kube32/net/head.hpp"
#include "kube32/net/stream.hpp"

namespace kube32::net {

// A body that is read piece by piece.
class BodySource {
  public:
    // Fills the front of `into`. Returns how many bytes; 0 at the end, below zero if the rest does not come.
    virtual async::Task<int32_t> read(MutableBytes into) = 0;

  protected:
    ~BodySource() = default;
};

// Reads what a peer sends. The buffer is there only between the first byte of a head and the end of its
// message.
class Reader {
  public:
    // `most_head`: the longest head that is taken.
    Reader(Stream &stream, size_t most_head) : stream_(stream), most_head_(most_head) {}

    enum class Found : uint8_t { head, end, broken, too_large };
    async::Task<Found> head(std::string &text);
    // The same for a response from outside the cluster, which may have large headers, bare line feeds and
    // folded lines. `text` gets only the status line and the headers that frame the body. `whole` gets all
    // headers that fit `open_response_bytes`, and the number of the others.
    async::Task<Found> lenient_head(std::string &text, std::string *whole = nullptr);
    // How the body behind it is framed, before it is read.
    void begin_body(Framing framing) {
        framing_ = framing;
        left_ = framing.length;
        in_chunk_ = false;
    }
    // The next piece of the body: how many bytes; 0 at its end, below zero when it is broken or malformed.
    async::Task<int32_t> body(MutableBytes into);
    bool body_is_read() const { return framing_.kind == Framing::Kind::none; }
    // Whether bytes have come that nobody has looked at.
    bool has_more() const { return begin_ < buffer_.size(); }
    // Gives the buffer back if nothing is in it.
    void rest();

  private:
    async::Task<bool> fill(); // with more bytes; false at the end, or without room
    async::Task<int32_t> piece(MutableBytes into, uint64_t most);
    async::Task<bool> chunk_begins();
    async::Task<bool> line(std::string_view &text);
    std::string_view buffered() const { return std::string_view(buffer_).substr(begin_); }

    Stream &stream_;
    const size_t most_head_;
    std::string buffer_;
    size_t begin_ = 0; // what lies before it has been taken
    Framing framing_;
    uint64_t left_ = 0;
    bool in_chunk_ = false;
};

// Writes one message: a head, then a body that is framed by its length, by chunks or by the end of the
// connection.
class Writer {
  public:
    explicit Writer(Stream &stream) : stream_(stream) {}

    // "HTTP/1.1 200 OK" or "GET / HTTP/1.1".
    void begin(std::string_view first_line);
    void header(std::string_view name, std::string_view value);
    void header(std::string_view name, uint64_t value);
    // Ends the head. What frames the body is added here.
    void body_of(uint64_t length);
    void body_in_chunks();
    void no_body();
    void body_to_the_end();

    async::Task<bool> write(Bytes piece);
    // Sends the head without waiting for the first piece.
    async::Task<bool> flush();
    async::Task<bool> end();

  private:
    Stream &stream_;
    std::string head_; // until it has gone, with the first piece
    bool chunked_ = false;
};

} // namespace kube32::net
