// Sockets and terminals that lines of the console come from.
#include "console.hpp"

#include "terminal_port.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace kube32::node {

namespace {

constexpr std::string_view line_end = "\r\n";

Error wrong(const std::string &path, std::string_view cause) {
    return Error::of(ErrorKind::argument, text::console::at, path, cause);
}

int nonblocking(int socket) {
    if (socket >= 0) {
        fcntl(socket, F_SETFL, O_NONBLOCK);
    }
    return socket;
}

bool would_block() {
    return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;
}

} // namespace

Console::~Console() {
    tasks_.close();
    if (listener_ >= 0) {
        close(listener_);
        unlink(path_.c_str());
    }
}

Error Console::start() {
    struct stat status{};
    const bool exists = lstat(path_.c_str(), &status) == 0;
    struct stat target{};
    if (exists && stat(path_.c_str(), &target) == 0 && S_ISCHR(target.st_mode)) {
        return open_terminal();
    }
    if (exists && !S_ISSOCK(status.st_mode)) {
        return wrong(path_, text::console::no_socket.text);
    }
    return open_socket();
}

Error Console::open_terminal() {
    const int terminal = open(path_.c_str(), O_RDWR | O_NOCTTY | O_NONBLOCK);
    if (terminal < 0) {
        return wrong(path_, std::strerror(errno));
    }
    if (isatty(terminal) == 0) {
        close(terminal);
        return wrong(path_, text::console::no_terminal.text);
    }
    tasks_.spawn(serve(terminal, commands_.greeting()));
    return {};
}

Error Console::open_socket() {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path_.size() >= sizeof address.sun_path) {
        return wrong(path_, std::strerror(ENAMETOOLONG));
    }
    path_.copy(address.sun_path, path_.size());
    const auto *place = reinterpret_cast<const sockaddr *>(&address);
    const int probe = nonblocking(socket(AF_UNIX, SOCK_STREAM, 0));
    const bool answers = connect(probe, place, sizeof address) == 0 || errno == EAGAIN;
    const bool is_stale = !answers && errno == ECONNREFUSED;
    close(probe);
    if (answers) {
        return wrong(path_, text::console::in_use.text);
    }
    if (is_stale) { // nobody listens there any more
        unlink(path_.c_str());
    }
    const int made = nonblocking(socket(AF_UNIX, SOCK_STREAM, 0));
    const mode_t mask = umask(0177); // for nobody else
    const bool is_bound = bind(made, place, sizeof address) == 0 && listen(made, 4) == 0;
    const int cause = errno;
    umask(mask);
    if (!is_bound) {
        close(made);
        return wrong(path_, std::strerror(cause));
    }
    listener_ = made;
    tasks_.spawn(accept());
    return {};
}

async::Task<void> Console::accept() {
    while (true) {
        co_await loop_.readable(listener_);
        const int terminal = nonblocking(::accept(listener_, nullptr, nullptr));
        if (terminal < 0) {
            continue;
        }
        if (tasks_.size() > limits::console_clients) {
            co_await send(terminal, words(text::console::busy,
                                          static_cast<unsigned long long>(limits::console_clients)) +
                                        std::string(line_end));
            close(terminal);
            continue;
        }
        tasks_.spawn(serve(terminal));
    }
}

// Serves one terminal to its end. One that nobody reads is cut off, unless the node is on the USB link.
async::Task<void> Console::serve(int terminal, std::string greeting) {
    struct Closer {
        int number;
        ~Closer() { close(number); }
    };
    const Closer closer{terminal};
    net::SerialLink *link = net::SerialLink::current();
    const auto port = link != nullptr ? std::make_unique<TerminalPort>(*link, terminal) : nullptr;
    ConsoleLines lines(commands_, port.get());
    co_await async::within(loop_, limits::console_write_ms, send(terminal, std::move(greeting)));
    std::array<char, 256> piece;
    while (true) {
        const ssize_t got = read(terminal, piece.data(), piece.size());
        if (got < 0 && would_block()) {
            co_await loop_.readable(terminal);
            continue;
        }
        if (got <= 0) {
            co_return;
        }
        const std::string answers = lines.feed({piece.data(), size_t(got)});
        if (port != nullptr) {
            port->print(answers);
            co_await loop_.fair_turn();
            continue;
        }
        const auto sent = co_await async::within(loop_, limits::console_write_ms, send(terminal, answers));
        if (!sent || !*sent) {
            co_return;
        }
        co_await loop_.turn_of_others();
    }
}

async::Task<bool> Console::send(int terminal, std::string text) {
    std::string_view left(text);
    while (!left.empty()) {
        const ssize_t sent = write(terminal, left.data(), left.size());
        if (sent > 0) {
            left.remove_prefix(size_t(sent));
        } else if (would_block()) {
            co_await loop_.writable(terminal);
        } else {
            co_return false;
        }
    }
    co_return true;
}

} // namespace kube32::node
