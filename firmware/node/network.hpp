// A board's network connection: when its driver is started, and what the driver's events mean.
//
// Driver calls block, so only the supervisor's task makes them, and never with the mutex held.
#pragma once

#include "roaming.hpp"

#include "kube32/platform/mutex.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kube32::node {

struct WifiCredentials {
    std::string ssid;
    std::string password;
    bool operator==(const WifiCredentials &) const = default;
};

// The node's name as one DNS label, for DHCP and mDNS.
std::string hostname_of(std::string_view node_name);

class Network;

class NetworkDriver {
  public:
    virtual ~NetworkDriver() = default;
    virtual bool is_wireless() const = 0;
    // Allocates the driver, which sends its events to `network`. Repeated until it succeeds.
    virtual bool open(Network &network) = 0;
    virtual bool start(const WifiCredentials &credentials, const std::string &hostname) = 0;
    virtual void stop() = 0;
    // Begins one attempt, which ends in `on_connected` or `on_disconnected`. False: it did not begin.
    virtual bool connect() = 0;
    // The same for one access point, without a scan of all channels.
    virtual bool connect_to(std::string_view /*access_point*/) { return connect(); }
    // The address and channel of the one that it is connected to, as `connect_to` takes them; else empty.
    virtual std::string access_point() const { return {}; }
    virtual bool has_address() const = 0;
    // Sends a probe to the gateway. Returns whether the previous one was answered.
    virtual bool probe_gateway() { return has_address(); }
    // False if `probe_gateway` only assumes an answer.
    virtual bool can_probe_gateway() const { return false; }
    // Of the access point that it is connected to.
    virtual std::optional<int> signal_dbm() const { return std::nullopt; }
    // Scans the network, and stays connected. Returns whether its strongest access point is another one, with
    // at least this signal.
    virtual bool finds_other_access_point(int /*least_dbm*/) { return false; }
    // Makes the next boot use the full transmit power. False if it has that, or has tried it since a
    // brownout.
    virtual bool request_full_power() { return false; }
};

class Network {
  public:
    // Every state after `up` is a failure.
    enum class State : uint8_t {
        unconfigured,
        connecting,
        up,
        not_found,
        wrong_password,
        wrong_security,
        connection_failed,
        no_address,
        driver_failed,
    };
    static std::string_view name_of(State state);

    Network(NetworkDriver &driver, WifiCredentials credentials, std::string_view node_name);

    // --- any task

    // Takes effect at the next `tick`. A working connection with the same credentials is kept.
    void configure(WifiCredentials credentials);
    // Whether `configure` has been called since the boot.
    bool was_reconfigured() const;
    bool uses(const WifiCredentials &credentials) const;
    std::string ssid() const;
    State state() const;
    bool has_failed() const { return state() > State::up; }
    // Why there is no connection, for the user.
    std::string problem() const;
    // The last reason code of the driver: IEEE 802.11's, or from 200 on Espressif's.
    uint8_t reason() const;

    void on_connected();
    void on_disconnected(uint8_t reason);

    // --- the supervisor's task

    // The first attempt after the boot goes to this access point. All later ones scan for the strongest.
    void try_first(std::string access_point) { first_access_point_ = std::move(access_point); }
    std::string access_point() const { return state() == State::up ? driver_.access_point() : std::string(); }
    void tick(uint64_t now_ms);
    void restart();
    bool probe_gateway() { return state() == State::up && driver_.probe_gateway(); }
    bool can_probe_gateway() const { return state() == State::up && driver_.can_probe_gateway(); }
    bool should_roam(uint64_t now_ms) {
        return roaming_.should_reconnect(driver_, state() == State::up, now_ms);
    }
    bool request_full_power() { return driver_.request_full_power(); }

  private:
    // Of one run of the driver.
    struct Progress {
        bool is_running = false;
        bool needs_connect = false;
        bool is_connected = false;
        bool has_address = false;
    };

    NetworkDriver &driver_;
    const std::string hostname_;
    bool is_open_ = false;
    uint64_t dhcp_since_ms_ = 0;
    Roaming roaming_;
    std::string first_access_point_;

    mutable Mutex mutex_; // for all below
    WifiCredentials credentials_;
    bool is_pending_ = true; // the driver does not have these credentials yet
    bool was_reconfigured_ = false;
    Progress progress_;
    State failure_ = State::connecting;
    uint32_t failures_ = 0; // in a row
    uint8_t reason_ = 0;
};

} // namespace kube32::node
