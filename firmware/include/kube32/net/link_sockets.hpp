// The streams of the USB link, as sockets that do not block. Each has its own credit, so a stream that nobody
// reads delays no other.
#pragma once

#include "kube32/net/link_queue.hpp"
#include "kube32/platform/mutex.hpp"

#include <sys/types.h>

#include <list>
#include <memory>
#include <string>

namespace kube32::net {

class LinkSockets {
  public:
    // `mutex` also guards `queue`: the crypto task reads and writes during a handshake.
    LinkSockets(LinkQueue &queue, Mutex &mutex) : queue_(queue), mutex_(mutex) {}

    // --- Like the system's calls: they return -1 and set errno if they fail.

    int listen(uint16_t port);
    int accept(int listener);
    // The socket becomes writable when the computer has answered. `is_broken` then tells how.
    int connect(std::string_view host, uint16_t port, usb_link::Purpose purpose);
    ssize_t receive(int socket, MutableBytes into, bool only_peeks);
    ssize_t send(int socket, Bytes data);
    void hang_up(int socket);
    void reset_on_close(int socket);
    bool is_broken(int socket);
    void close(int socket);

    // --- For the session, which holds the mutex.

    // False if there is no memory for the frame, which then counts as lost.
    bool handle(const LinkFrame &frame);
    // Queues what the computer has yet to be told, as far as there is space.
    void queue_notices();
    bool is_ready(int socket, bool to_write);
    void break_all();
    size_t streams() const;

  private:
    struct Chunk {
        std::unique_ptr<Chunk> next;
        uint16_t begin = 0;
        uint16_t end = 0;
        std::array<uint8_t, usb_link::payload_bytes> bytes;
    };
    enum class State : uint8_t { listening, backlog, opening, open, broken };
    struct Channel {
        int number = 0;
        State state = State::open;
        uint16_t port = 0;   // of a listener, and of what it has not accepted yet
        uint16_t stream = 0; // 0 if the computer does not know it
        uint32_t credit = usb_link::computer_credit_bytes;
        uint16_t unread = 0;   // bytes
        uint16_t consumed = 0; // bytes for which no credit has been returned
        bool owes_accept = false;
        bool has_ended = false; // no more data comes
        bool resets = false;    // when it is closed
        bool is_closed = false;
        std::string request; // the payload of `open`, until that is queued
        std::unique_ptr<Chunk> received;
    };

    Channel &add(State state);
    Channel *find(int socket);
    Channel *find(State state, uint16_t port);
    Channel *find_stream(uint16_t stream);
    void admit(uint16_t stream, uint16_t port);
    static bool store(Channel &channel, Bytes data);
    bool queue_ports();
    bool queue_notices(Channel &channel);

    LinkQueue &queue_;
    Mutex &mutex_;
    std::list<Channel> channels_;
    uint32_t numbers_ = 0;
    uint16_t last_stream_ = 0;
    bool owes_ports_ = true;
    bool has_woken_writer_ = false; // in this turn
};

} // namespace kube32::net
