// Data goes straight into the shared queue. Every other frame is noted in its channel, and queued in the next
// turn of the loop, so that closing never has to wait.
#include "kube32/net/link_sockets.hpp"

#include "kube32/async/virtual_sockets.hpp"

#include <algorithm>
#include <cerrno>
#include <new>
#include <utility>

namespace kube32::net {

namespace {

constexpr size_t link_host_bytes = 253; // the longest DNS name

int link_failure(int number) {
    errno = number;
    return -1;
}

void append_u16(std::string &payload, uint16_t value) {
    payload += char(value & 0xFF);
    payload += char(value >> 8);
}

} // namespace

LinkSockets::Channel &LinkSockets::add(State state) {
    Channel &channel = channels_.emplace_back();
    constexpr int first = async::VirtualSockets::first_number;
    int number = 0;
    do {
        number = first + int(numbers_++ % first);
    } while (find(number) != nullptr);
    channel.number = number;
    channel.state = state;
    return channel;
}

LinkSockets::Channel *LinkSockets::find(int socket) {
    const auto found = std::ranges::find(channels_, socket, &Channel::number);
    return found == channels_.end() ? nullptr : &*found;
}

LinkSockets::Channel *LinkSockets::find(State state, uint16_t port) {
    for (Channel &channel : channels_) {
        if (channel.state == state && channel.port == port && !channel.is_closed) {
            return &channel;
        }
    }
    return nullptr;
}

LinkSockets::Channel *LinkSockets::find_stream(uint16_t stream) {
    const auto found = std::ranges::find(channels_, stream, &Channel::stream);
    return stream == 0 || found == channels_.end() ? nullptr : &*found;
}

size_t LinkSockets::streams() const {
    return size_t(std::ranges::count_if(channels_, [](const Channel &one) { return one.stream != 0; }));
}

int LinkSockets::listen(uint16_t port) {
    const Guard guard(mutex_);
    if (port == 0 || find(State::listening, port) != nullptr) {
        return link_failure(port == 0 ? EINVAL : EADDRINUSE);
    }
    Channel &channel = add(State::listening);
    channel.port = port;
    owes_ports_ = true;
    return channel.number;
}

int LinkSockets::accept(int listener) {
    const Guard guard(mutex_);
    const Channel *own = find(listener);
    Channel *caller = own != nullptr ? find(State::backlog, own->port) : nullptr;
    if (caller == nullptr) {
        return link_failure(EAGAIN);
    }
    caller->state = State::open;
    caller->owes_accept = true;
    return caller->number;
}

int LinkSockets::connect(std::string_view host, uint16_t port, usb_link::Purpose purpose) {
    const Guard guard(mutex_);
    if (host.size() > link_host_bytes) {
        return link_failure(EINVAL);
    }
    do {
        last_stream_ += 2;
    } while (last_stream_ == 0 || find_stream(last_stream_) != nullptr);
    Channel &channel = add(State::opening);
    channel.stream = last_stream_;
    append_u16(channel.request, port);
    channel.request += char(purpose);
    channel.request += host;
    return channel.number;
}

ssize_t LinkSockets::receive(int socket, MutableBytes into, bool only_peeks) {
    const Guard guard(mutex_);
    Channel &channel = *find(socket);
    Chunk *chunk = channel.received.get();
    if (chunk == nullptr) {
        return channel.has_ended ? 0 : link_failure(channel.state == State::broken ? ECONNRESET : EAGAIN);
    }
    const auto size = uint16_t(std::min<size_t>(into.size(), chunk->end - chunk->begin));
    std::copy_n(&chunk->bytes[chunk->begin], size, into.data());
    if (only_peeks) {
        return size;
    }
    chunk->begin += size;
    channel.unread -= size;
    channel.consumed += size;
    if (chunk->begin == chunk->end) {
        channel.received = std::move(chunk->next);
    }
    return size;
}

ssize_t LinkSockets::send(int socket, Bytes data) {
    const Guard guard(mutex_);
    Channel &channel = *find(socket);
    if (channel.state == State::broken) {
        return link_failure(EPIPE);
    }
    const size_t size = std::min<size_t>({data.size(), channel.credit, usb_link::payload_bytes});
    const bool is_queued = size != 0 && queue_notices(channel) &&
                           queue_.push(usb_link::Type::data, channel.stream, data.first(size));
    if (!is_queued) {
        return link_failure(EAGAIN);
    }
    channel.credit -= size;
    return ssize_t(size);
}

void LinkSockets::hang_up(int socket) {
    const Guard guard(mutex_);
    if (Channel *channel = find(socket)) {
        channel->has_ended = true;
    }
}

void LinkSockets::reset_on_close(int socket) {
    const Guard guard(mutex_);
    find(socket)->resets = true;
}

bool LinkSockets::is_broken(int socket) {
    const Guard guard(mutex_);
    return find(socket)->state == State::broken;
}

void LinkSockets::close(int socket) {
    const Guard guard(mutex_);
    Channel &channel = *find(socket);
    channel.is_closed = true;
    channel.received.reset();
    if (channel.state != State::listening) {
        return;
    }
    owes_ports_ = true;
    while (Channel *caller = find(State::backlog, channel.port)) {
        caller->is_closed = true;
    }
}

// The computer sends no data before `accept`, so a caller in the backlog takes no buffer. It also keeps to
// the limit of streams; if it does not, the caller is ignored.
void LinkSockets::admit(uint16_t stream, uint16_t port) {
    if (stream % 2 == 0 || find_stream(stream) != nullptr || streams() >= 2 * usb_link::streams) {
        return;
    }
    Channel &channel = add(State::backlog);
    channel.stream = stream;
    channel.port = port;
    channel.is_closed = find(State::listening, port) == nullptr;
}

bool LinkSockets::store(Channel &channel, Bytes data) {
    std::unique_ptr<Chunk> *end = &channel.received;
    Chunk *last = nullptr;
    for (; *end; end = &last->next) {
        last = end->get();
    }
    const size_t fitting = last == nullptr ? 0 : std::min(data.size(), last->bytes.size() - last->end);
    if (const Bytes rest = data.subspan(fitting); !rest.empty()) {
        end->reset(new (std::nothrow) Chunk);
        if (*end == nullptr) {
            return false;
        }
        std::copy(rest.begin(), rest.end(), (*end)->bytes.begin());
        (*end)->end = uint16_t(rest.size());
    }
    if (last != nullptr) {
        std::copy_n(data.begin(), fitting, last->bytes.begin() + last->end);
        last->end += uint16_t(fitting);
    }
    channel.unread += uint16_t(data.size());
    return true;
}

bool LinkSockets::handle(const LinkFrame &frame) {
    using usb_link::Type;
    const uint16_t number = frame.payload.size() >= 2 ? load_le<uint16_t>(frame.payload.data()) : 0;
    if (frame.type == Type::open) {
        admit(frame.stream, number);
        return true;
    }
    Channel *channel = find_stream(frame.stream);
    if (channel == nullptr || channel->is_closed) {
        return true;
    }
    if (frame.type == Type::data && channel->unread + frame.payload.size() > usb_link::board_credit_bytes) {
        channel->is_closed = channel->state == State::backlog;
        channel->state = State::broken;
    } else if (frame.type == Type::data && channel->state == State::open) {
        return store(*channel, frame.payload);
    } else if (frame.type == Type::accept && channel->state == State::opening) {
        channel->state = State::open;
    } else if (frame.type == Type::credit) {
        channel->credit += number;
    } else if (frame.type == Type::end) {
        channel->has_ended = true;
    } else if (frame.type == Type::reset) {
        channel->is_closed = channel->state == State::backlog;
        channel->state = State::broken;
        channel->stream = 0;
    }
    return true;
}

void LinkSockets::break_all() {
    for (Channel &channel : channels_) {
        if (channel.state != State::listening) {
            channel.is_closed |= channel.state == State::backlog;
            channel.state = State::broken;
            channel.stream = 0;
        }
    }
    owes_ports_ = true;
}

bool LinkSockets::queue_ports() {
    std::string ports;
    for (const Channel &channel : channels_) {
        if (channel.state == State::listening && !channel.is_closed &&
            ports.size() < usb_link::payload_bytes) {
            append_u16(ports, channel.port);
        }
    }
    return queue_.push(usb_link::Type::ports, 0, as_bytes(ports));
}

// False if something is still owed.
bool LinkSockets::queue_notices(Channel &channel) {
    using usb_link::Type;
    if (channel.stream == 0) {
        return true;
    }
    if (!channel.request.empty()) {
        if (!queue_.push(Type::open, channel.stream, as_bytes(channel.request))) {
            return false;
        }
        channel.request = std::string();
    }
    if (channel.owes_accept && !queue_.push(Type::accept, channel.stream)) {
        return false;
    }
    channel.owes_accept = false;
    if (channel.is_closed) {
        const bool is_orderly = channel.state == State::open && !channel.resets;
        return queue_.push(is_orderly ? Type::end : Type::reset, channel.stream);
    }
    if (channel.consumed >= usb_link::payload_bytes) {
        std::string credit;
        append_u16(credit, channel.consumed);
        if (!queue_.push(Type::credit, channel.stream, as_bytes(credit))) {
            return false;
        }
        channel.consumed = 0;
    }
    return true;
}

void LinkSockets::queue_notices() {
    has_woken_writer_ = false;
    owes_ports_ = owes_ports_ && !queue_ports();
    for (auto at = channels_.begin(); at != channels_.end();) {
        const bool owes_nothing = queue_notices(*at);
        at = owes_nothing && at->is_closed ? channels_.erase(at) : std::next(at);
    }
}

bool LinkSockets::is_ready(int socket, bool to_write) {
    const Channel *channel = find(socket);
    if (channel == nullptr || channel->state == State::broken) {
        return true;
    }
    if (channel->state == State::listening) {
        return find(State::backlog, channel->port) != nullptr;
    }
    if (!to_write) {
        return channel->received != nullptr || channel->has_ended;
    }
    // One writer a turn, so that the others keep their place in line.
    const bool can_write =
        channel->state == State::open && channel->credit != 0 && queue_.has_space(usb_link::payload_bytes);
    return can_write && !std::exchange(has_woken_writer_, true);
}

} // namespace kube32::net
