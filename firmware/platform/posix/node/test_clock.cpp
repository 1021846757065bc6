// host/kube32/system/virtual_time/protocol.py describes the messages.
#include "test_clock.hpp"

#include "models/forwarded_parts.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/pod_clock.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <set>
#include <string>

namespace kube32::node {

namespace {

constexpr std::string_view device_topics = "device.";

struct Turn {
    int64_t now_ms, until_ms, unix_offset_ms, pod_offset_ms, holds_pods;
    int32_t stops_at, trailer_bytes;
};

struct Report {
    int64_t now_ms, due_ms, has_traffic;
    int32_t fault, transfer_bytes;
    int64_t trailer_bytes;
};

struct TransferHead {
    hardware::models::Forwarding::Bus bus;
    uint16_t number;
    uint32_t argument;
};

enum class Kind : uint16_t { event = 1, line = 2, exit = 4, pin = 8 };

enum class Order : uint16_t { parts = 1, uart_input, answer };

struct EntryHead {
    int64_t at_ms;
    uint16_t kind; // a Kind or an Order
    uint16_t source_bytes;
    uint32_t payload_bytes;
};

template <class T> std::string_view bytes_of_record(const T &record) {
    return {reinterpret_cast<const char *>(&record), sizeof record};
}

template <class T> T consume_record(std::string_view &data) {
    T record{};
    data.remove_prefix(data.copy(reinterpret_cast<char *>(&record), sizeof record));
    return record;
}

// It uses read, write and a plain system call, which the model of a board's Wi-Fi does not count.
class TestClock final : public platform::VirtualTime, public hardware::models::Forwarding {
  public:
    bool join(uint16_t port, uint64_t token) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_port = htons(port);
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        const int yes = 1;
        runner_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        setsockopt(runner_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
        if (syscall(SYS_connect, runner_, &address, sizeof address) != 0) {
            return false;
        }
        const uint64_t hello[] = {token, uint64_t(getpid())};
        transmit(bytes_of_record(hello));
        take_turn();
        return true;
    }

    uint64_t unix_ms() const override { return now_ms_ + uint64_t(turn_.unix_offset_ms); }
    uint64_t pod_unix_ms() const override {
        const uint64_t shifted_ms = now_ms_ + uint64_t(turn_.pod_offset_ms);
        return shifted_ms >= uint64_t(limits::wall_clock_min_s) * 1000 ? shifted_ms : 0;
    }
    bool holds_pods() const override { return turn_.holds_pods != 0; }

    // SplitMix64 of the pods' time and the number of the draw, as in the simulator.
    uint32_t random() override {
        uint64_t bits =
            (((now_ms_ + uint64_t(turn_.pod_offset_ms)) << 20) + instant_.draws++) * 0x9E3779B97F4A7C15;
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return uint32_t(bits ^ (bits >> 31));
    }

    int wait(std::vector<pollfd> &sockets, int most_ms) override {
        const uint64_t timer_ms = now_ms_ + uint64_t(most_ms);
        while (true) {
            if (const int ready = poll_now(sockets)) {
                has_traffic_ = true; // reading makes room for a sender
                return ready;
            }
            if (now_ms_ >= timer_ms || interrupts::is_any_raised()) {
                return 0;
            }
            const uint64_t due_ms = std::min(timer_ms, alarm_ms_);
            if (!has_traffic_ && !must_report_ && due_ms <= uint64_t(turn_.until_ms)) {
                move_to(due_ms);
                continue;
            }
            report({int64_t(now_ms_), int64_t(due_ms), has_traffic_, 0, 0, 0}, entries_);
            entries_.clear();
            must_report_ = false;
            take_turn();
        }
    }

    void set_alarm(uint32_t pin, uint32_t after_ms, std::function<void()> ring) override {
        const heap::OffBoard of_the_test;
        alarms_[pin] = {now_ms_ + after_ms, std::move(ring)};
        find_next_alarm();
    }

    void note_traffic() override { has_traffic_ = true; }

    void note_pin_change() override {
        if (stops_at(Kind::pin)) {
            note(Kind::pin, "", "", "");
        }
    }

    void note_line(std::string_view space, std::string_view pod, std::string_view line) override {
        note(Kind::line, space, pod, line.substr(0, limits::pod_log_line_bytes));
        must_report_ |= line.starts_with(names::handler_failed_prefix);
    }

    void note_exit(std::string_view space, std::string_view pod, int32_t code,
                   std::string_view message) override {
        const heap::OffBoard of_the_test;
        note(Kind::exit, space, pod, std::to_string(code).append(" ").append(message));
        must_report_ = true;
    }

    void note_event(std::string_view space, std::string_view topic, Bytes payload) override {
        if (topic.starts_with(device_topics)) {
            note(Kind::event, space, topic.substr(device_topics.size()), as_text(payload));
        }
    }

    void note_clock_read(const void *pod) override {
        instant_.reads = std::exchange(instant_.reader, pod) == pod ? instant_.reads + 1 : 1;
    }

    bool must_yield(const void *pod) override { return is_busy_waiting(pod) || is_computing_too_long(); }

    bool charges_busy_wait(const void *pod, std::string_view name) override {
        if (is_computing_too_long()) {
            fail(Fault::computing, name);
        }
        if (!is_busy_waiting(pod)) {
            return false;
        }
        instant_.reader = nullptr;
        const heap::OffBoard of_the_test;
        BusyWait &busy = busy_waits_[pod];
        busy.ms = busy.ms - std::min(busy.ms, now_ms_ - busy.until_ms) + 1;
        busy.until_ms = now_ms_ + 1;
        if (busy.ms == 1) {
            busy.since_cpu_ns = platform::processor_ns();
        }
        const uint64_t used_ms = (platform::processor_ns() - busy.since_cpu_ns) / 1000000;
        if (busy.ms > limits::virtual_busy_wait_ms || used_ms > limits::virtual_stuck_cpu_ms) {
            fail(Fault::busy_wait, name);
        }
        return true;
    }

    bool admits_call() override {
        instant_.reader = nullptr;
        instant_.computing_since_ns = 0;
        return ++instant_.calls < limits::virtual_stuck_calls;
    }

    [[noreturn]] void fail(Fault fault, std::string_view pod_name) override {
        report({int64_t(now_ms_), 0, 0, int32_t(fault), 0, 0}, pod_name);
        _exit(EXIT_FAILURE);
    }

    bool has_part(Bus bus, uint32_t number) const override {
        return node == parts_node_ && parts_.contains({bus, number});
    }

    Answer transfer(Bus bus, uint32_t number, uint32_t argument, Bytes out, MutableBytes in) override {
        const heap::OffBoard of_the_test;
        const TransferHead head{bus, uint16_t(number), argument};
        entries_.append(bytes_of_record(head)).append(as_text(out));
        report({int64_t(now_ms_), 0, 0, 0, int32_t(sizeof head + out.size()), 0}, entries_);
        entries_.clear();
        std::string_view rest = receive_turn();
        const auto answer = consume_record<Answer>(rest);
        std::copy_n(rest.begin(), std::min(rest.size(), in.size()), in.begin());
        return answer;
    }

  private:
    struct Alarm {
        uint64_t at_ms;
        std::function<void()> ring;
    };
    // `ms` is how much longer a pod has been busy than waiting, since it last caught up.
    struct BusyWait {
        uint64_t ms = 0, until_ms = 0, since_cpu_ns = 0;
    };
    // What has happened since the clock last moved.
    struct Instant {
        const void *reader = nullptr;
        uint64_t reads = 0, calls = 0, draws = 0, computing_since_ns = 0;
    };

    bool stops_at(Kind kind) const { return (turn_.stops_at & int64_t(kind)) != 0; }

    void note(Kind kind, std::string_view space, std::string_view name, std::string_view payload) {
        const heap::OffBoard of_the_test;
        const EntryHead head{int64_t(now_ms_), uint16_t(kind), uint16_t(space.size() + 1 + name.size()),
                             uint32_t(payload.size())};
        entries_.append(bytes_of_record(head)).append(space).append("/").append(name).append(payload);
        must_report_ |= stops_at(kind) || entries_.size() >= limits::virtual_log_bytes;
    }

    bool is_busy_waiting(const void *pod) const {
        return instant_.reader == pod && instant_.reads >= limits::virtual_busy_reads;
    }

    bool is_computing_too_long() {
        const uint64_t used_ns = platform::processor_ns();
        instant_.computing_since_ns =
            instant_.computing_since_ns != 0 ? instant_.computing_since_ns : used_ns;
        return (used_ns - instant_.computing_since_ns) / 1000000 > limits::virtual_stuck_cpu_ms;
    }

    // No other process runs during a turn, so sockets that were quiet stay so until this one sends.
    int poll_now(std::vector<pollfd> &sockets) {
        const auto is_same = [](const pollfd &a, const pollfd &b) {
            return a.fd == b.fd && a.events == b.events;
        };
        if (!has_traffic_ && std::ranges::equal(sockets, quiet_, is_same)) {
            return 0;
        }
        const int ready = poll(sockets.data(), nfds_t(sockets.size()), 0);
        const heap::OffBoard of_the_test;
        quiet_.assign(sockets.begin(), ready == 0 ? sockets.end() : sockets.begin());
        return ready;
    }

    void move_to(uint64_t ms) {
        if (std::exchange(now_ms_, ms) != ms) {
            instant_ = {};
        }
        if (ms < alarm_ms_) {
            return;
        }
        const heap::OffBoard of_the_test;
        for (auto entry = alarms_.begin(); entry != alarms_.end();) {
            if (entry->second.at_ms > ms) {
                ++entry;
                continue;
            }
            entry->second.ring();
            entry = alarms_.erase(entry);
        }
        find_next_alarm();
    }

    void find_next_alarm() {
        alarm_ms_ = UINT64_MAX;
        for (const auto &entry : alarms_) {
            alarm_ms_ = std::min(alarm_ms_, entry.second.at_ms);
        }
    }

    void report(Report head, std::string_view trailer) const {
        const heap::OffBoard of_the_test;
        head.trailer_bytes = int64_t(trailer.size());
        transmit(std::string(bytes_of_record(head)).append(trailer));
    }

    void transmit(std::string_view data) const {
        while (!data.empty()) {
            const ssize_t sent = write(runner_, data.data(), data.size());
            if (sent < 0 && errno != EINTR) {
                _exit(EXIT_FAILURE);
            }
            data.remove_prefix(size_t(std::max<ssize_t>(sent, 0)));
        }
    }

    void receive(char *into, size_t size) const {
        for (size_t filled = 0; filled < size;) {
            const ssize_t got = read(runner_, into + filled, size - filled);
            if (got == 0 || (got < 0 && errno != EINTR)) {
                _exit(EXIT_FAILURE);
            }
            filled += size_t(std::max<ssize_t>(got, 0));
        }
    }

    // Carries out the orders of the next Turn. Returns its answer to a transfer, if it has one.
    std::string_view receive_turn() {
        const heap::OffBoard of_the_test;
        receive(reinterpret_cast<char *>(&turn_), sizeof turn_);
        orders_.resize(size_t(turn_.trailer_bytes));
        receive(orders_.data(), orders_.size());
        std::string_view answer;
        for (std::string_view rest = orders_; !rest.empty();) {
            const auto head = consume_record<EntryHead>(rest);
            const std::string_view source = rest.substr(0, head.source_bytes);
            const std::string_view payload = rest.substr(head.source_bytes, head.payload_bytes);
            rest.remove_prefix(source.size() + payload.size());
            if (Order(head.kind) == Order::answer) {
                answer = payload;
            } else if (Order(head.kind) == Order::parts) {
                list_parts(source, payload);
            } else if (Order(head.kind) == Order::uart_input && source == node && receive_on_uart) {
                receive_on_uart(uint8_t(payload[0]), payload.substr(1));
            }
        }
        return answer;
    }

    void list_parts(std::string_view on_node, std::string_view pairs) {
        parts_node_ = on_node;
        parts_.clear();
        for (; !pairs.empty(); pairs.remove_prefix(2)) {
            parts_.emplace(Bus(pairs[0]), uint8_t(pairs[1]));
        }
    }

    void take_turn() {
        const int64_t pod_offset_ms = turn_.pod_offset_ms;
        receive_turn();
        if (turn_.pod_offset_ms != pod_offset_ms) {
            interrupts::raise(interrupts::clock);
        }
        has_traffic_ = false;
        quiet_.clear();
        move_to(uint64_t(turn_.now_ms));
    }

    int runner_ = -1;
    Turn turn_{};
    Instant instant_;
    bool has_traffic_ = false;
    bool must_report_ = false;
    uint64_t alarm_ms_ = UINT64_MAX;
    std::string entries_, orders_, parts_node_;
    std::set<std::pair<Bus, uint32_t>> parts_;
    std::vector<pollfd> quiet_;
    std::map<uint32_t, Alarm> alarms_;
    std::map<const void *, BusyWait> busy_waits_;
};

} // namespace

async::Task<void> follow_shifted_clock(async::Loop &loop) {
    constexpr uint32_t shift_poll_ms = 50;
    if (std::getenv("KUBE32_POD_CLOCK") == nullptr || platform::virtual_time() != nullptr) {
        co_return;
    }
    for (int64_t known_ms = 0;;) {
        co_await loop.sleep(shift_poll_ms);
        const uint64_t pod_ms = platform::pod_unix_ms();
        const int64_t offset_ms = pod_ms == 0 ? 0 : int64_t(pod_ms - loop.now_ms());
        if (std::abs(offset_ms - std::exchange(known_ms, offset_ms)) > shift_poll_ms / 2) {
            interrupts::raise(interrupts::clock);
        }
    }
}

Error join_test_clock() {
    const char *address = std::getenv("KUBE32_TEST_CLOCK");
    if (address == nullptr || *address == '\0') {
        return {};
    }
    char *token = nullptr;
    const auto port = uint16_t(std::strtoul(address, &token, 10));
    static TestClock clock;
    if (*token != ':' || !clock.join(port, std::strtoull(token + 1, nullptr, 10))) {
        return Error(ErrorKind::argument, "KUBE32_TEST_CLOCK names no running test");
    }
    platform::joined_virtual_time = &clock;
    hardware::models::forwarding = &clock;
    return {};
}

} // namespace kube32::node
