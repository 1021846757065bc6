// The setting LINK, with which a node uses its USB cable in place of a network from the next boot.
#pragma once

#include "machine.hpp"

#include "kube32/net/serial_link.hpp"

namespace kube32::node {

inline constexpr std::string_view link_setting = "link";

// Nothing unless `value` is "usb" or "usb:<kubelet port>:<API port>:<Ingress port>".
std::optional<net::LinkPortNumbers> parse_link(std::string_view value);

// nullptr if the node uses its network.
std::unique_ptr<net::SerialLink> open_link(async::Loop &loop, Machine &machine);

// What the link adds to the answer to a console command.
kubelet::Facts usb_link_facts(std::string_view command);

// Takes the place of the network's driver, which is never opened. It always has an address and a gateway, so
// the node's pods run without a computer, and the supervisor restarts nothing.
class LinkDriver final : public NetworkDriver {
  public:
    bool is_wireless() const override { return false; }
    bool open(Network &network) override {
        network_ = &network;
        return true;
    }
    bool start(const WifiCredentials &, const std::string &) override { return true; }
    void stop() override {}
    bool connect() override {
        network_->on_connected();
        return true;
    }
    bool has_address() const override { return true; }
    bool can_probe_gateway() const override { return true; }

  private:
    Network *network_ = nullptr;
};

} // namespace kube32::node
