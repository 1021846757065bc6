// The connection's state machine.
#include "network.hpp"

#include "kube32/base/time.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"

#include <algorithm>
#include <utility>

namespace kube32::node {

namespace {

constexpr size_t max_hostname_bytes = 32;  // of ESP-IDF
constexpr uint32_t failures_to_report = 2; // a single scan or handshake can fail with the right settings

Network::State failure_of(uint8_t reason) {
    switch (reason) {
    case 201: // no access point found
    case 212: // none with a strong enough signal
        return Network::State::not_found;
    case 14:  // message integrity check failed
    case 15:  // four-way handshake timed out
    case 202: // authentication failed
    case 204: // handshake timed out
        return Network::State::wrong_password;
    case 23:  // 802.1X failed
    case 210: // no access point with compatible security
    case 211: // none with strong enough security
        return Network::State::wrong_security;
    default:
        return Network::State::connection_failed;
    }
}

} // namespace

std::string hostname_of(std::string_view node_name) {
    std::string name(node_name.substr(0, max_hostname_bytes));
    std::replace(name.begin(), name.end(), '.', '-');
    return name.substr(0, name.find_last_not_of('-') + 1);
}

std::string_view Network::name_of(State state) {
    constexpr std::string_view names[] = {"unconfigured",      "connecting",     "up",
                                          "not-found",         "wrong-password", "wrong-security",
                                          "connection-failed", "no-address",     "driver-failed"};
    return names[size_t(state)];
}

Network::Network(NetworkDriver &driver, WifiCredentials credentials, std::string_view node_name)
    : driver_(driver), hostname_(hostname_of(node_name)), credentials_(std::move(credentials)) {}

void Network::configure(WifiCredentials credentials) {
    const Guard guard(mutex_);
    was_reconfigured_ = true;
    if (driver_.is_wireless() && (credentials != credentials_ || !progress_.has_address)) {
        credentials_ = std::move(credentials);
        is_pending_ = true;
    }
}

bool Network::was_reconfigured() const {
    const Guard guard(mutex_);
    return was_reconfigured_;
}

std::string Network::ssid() const {
    const Guard guard(mutex_);
    return credentials_.ssid;
}

bool Network::uses(const WifiCredentials &credentials) const {
    const Guard guard(mutex_);
    return credentials == credentials_;
}

Network::State Network::state() const {
    const Guard guard(mutex_);
    if (driver_.is_wireless() && credentials_.ssid.empty()) {
        return State::unconfigured;
    }
    if (is_pending_) {
        return State::connecting;
    }
    return progress_.has_address ? State::up : failures_ >= failures_to_report ? failure_ : State::connecting;
}

std::string Network::problem() const {
    const State now = state();
    const Guard guard(mutex_);
    switch (now) {
    case State::unconfigured:
        return words(text::board::no_wifi);
    case State::not_found:
        return words(text::board::wifi_not_found, credentials_.ssid);
    case State::wrong_password:
        return words(text::board::wifi_password, credentials_.ssid);
    case State::wrong_security:
        return words(text::board::wifi_security, credentials_.ssid);
    case State::connection_failed:
        return words(text::board::wifi_failed, credentials_.ssid, unsigned(reason_));
    case State::no_address:
        return words(text::board::no_address);
    case State::driver_failed:
        return words(text::board::driver_failed);
    default:
        return words(text::board::no_network);
    }
}

uint8_t Network::reason() const {
    const Guard guard(mutex_);
    return reason_;
}

void Network::on_connected() {
    const Guard guard(mutex_);
    if (progress_.is_running) {
        progress_.is_connected = true;
        failures_ = reason_ = 0;
    }
}

void Network::on_disconnected(uint8_t reason) {
    const Guard guard(mutex_);
    if (!progress_.is_running) { // we stopped it
        return;
    }
    progress_ = {.is_running = true, .needs_connect = true};
    reason_ = reason;
    const State failure = failure_of(reason);
    // Between rejected handshakes the driver reports unspecific failures.
    const bool is_repeated =
        failures_ != 0 &&
        (failure == failure_ || (failure == State::connection_failed && failure_ == State::wrong_password));
    failure_ = is_repeated ? failure_ : failure;
    failures_++;
}

void Network::restart() {
    bool was_running = false;
    WifiCredentials credentials;
    {
        const Guard guard(mutex_);
        was_running = std::exchange(progress_, {}).is_running;
        credentials = credentials_;
        if (std::exchange(is_pending_, false)) {
            failures_ = reason_ = 0;
        }
    }
    if (was_running) {
        driver_.stop();
    }
    is_open_ = is_open_ || driver_.open(*this);
    if (driver_.is_wireless() && credentials.ssid.empty()) {
        return;
    }
    const bool has_started = is_open_ && driver_.start(credentials, hostname_);
    const Guard guard(mutex_);
    progress_ = {.is_running = has_started, .needs_connect = has_started};
    if (!has_started) {
        failure_ = State::driver_failed;
        failures_++;
    } else if (failure_ == State::driver_failed) {
        failures_ = 0;
    }
}

void Network::tick(uint64_t now_ms) {
    const auto locked = [this](auto access) {
        const Guard guard(mutex_);
        return access();
    };
    if (locked([this] { return is_pending_ || !progress_.is_running; })) {
        restart();
    }
    if (locked([this] { return std::exchange(progress_.needs_connect, false); })) {
        dhcp_since_ms_ = 0;
        const std::string first = std::exchange(first_access_point_, {});
        const bool must_scan = first.empty() || was_reconfigured();
        if (!(must_scan ? driver_.connect() : driver_.connect_to(first))) {
            locked([this] { progress_.needs_connect = !progress_.is_connected; });
        }
        return;
    }
    const bool has_address = driver_.has_address();
    const Guard guard(mutex_);
    progress_.has_address = has_address && progress_.is_connected;
    if (progress_.has_address) {
        failures_ = 0;
    }
    if (dhcp_since_ms_ == 0 || !progress_.is_connected || has_address) {
        dhcp_since_ms_ = now_ms;
    } else if (time_between(dhcp_since_ms_, now_ms) >= limits::board_connect_ms) {
        failure_ = State::no_address;
        failures_ = failures_to_report;
    }
}

} // namespace kube32::node
