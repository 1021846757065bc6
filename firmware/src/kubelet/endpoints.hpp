// What the API server asks of the node: contract/kubelet.yaml.
#pragma once

#include "roster.hpp"
#include "services.hpp"

#include "kube32/net/server.hpp"

namespace kube32::kubelet {

class Endpoints final : public net::Handler {
  public:
    // `proof`: what the API server proves itself with where there is no TLS; else empty. `update_key` then
    // proves firmware.
    Endpoints(Node &node, Registry &registry, Roster &roster, Services &services, std::string proof,
              std::string update_key)
        : node_(node), registry_(registry), roster_(roster), services_(services), pods_(services.local()),
          authorization_(proof.empty() ? "" : "Bearer " + proof), update_key_(std::move(update_key)) {}
    async::Task<void> handle(net::Exchange &exchange) override;
    bool ends_with_client(const net::RequestHead &request) const override;
    // Why a reboot could lose the state of pods; empty if all of it fits in flash.
    std::string unsavable();

  private:
    struct Request {
        net::Exchange &exchange;
        std::vector<std::string> segments;
        std::string_view query;
    };
    async::Task<void> proxy(net::Exchange &exchange, std::string_view rest);
    async::Task<void> answer(net::Exchange &exchange, PodPtr pod, proxy::PodRequest request);
    // If a later request has overtaken this one, it prepares the refusal, which `exchange.end()` sends.
    bool refuses_as_superseded(net::Exchange &exchange);
    bool is_api_server(const net::Exchange &exchange) const;
    async::Task<void> routes(Request request);
    async::Task<void> card_files(net::Exchange &exchange, bool is_claim, std::string_view escaped);
    async::Task<void> logs(Request request);
    async::Task<void> checkpoint(Request request);
    async::Task<void> thaw(Request request);
    async::Task<void> blockers(Request request);
    async::Task<void> capacity(Request request);
    async::Task<void> preload(Request request);
    async::Task<void> footprint(Request request);
    async::Task<void> events(Request request);
    async::Task<void> stats(Request request);
    async::Task<void> saved_states(Request request);
    async::Task<void> saved_outputs(Request request);
    async::Task<void> own_log(Request request);
    async::Task<void> pods(Request request);
    async::Task<void> board_hardware(net::Exchange &exchange, std::string_view path, std::string_view query);
    async::Task<void> firmware(Request request);
    async::Task<void> tell_firmware(net::Exchange &exchange);
    async::Task<void> take_firmware(Request &request);
    async::Task<bool> try_firmware(Request &request);
    async::Task<void> read_rest(net::Exchange &exchange);
    async::Task<Error> write_firmware(net::Exchange &exchange, const Image &image, uint64_t size);
    bool is_signed(const net::Exchange &exchange, std::string_view sha256);
    async::Task<bool> send_snapshot(net::Exchange &exchange, Run &run);

    struct Found {
        PodPtr pod;
        Container *container = nullptr;
    };
    // The pod and its container; answered with 404 if the node does not have them.
    async::Task<Found> find(Request &request);
    async::Task<void> send_from_disk(net::Exchange &exchange, Found found, Hold hold);
    async::Task<void> refuse(net::Exchange &exchange, std::string_view reason, std::string message,
                             std::vector<std::string> blockers = std::vector<std::string>(),
                             std::string checkpoint = std::string(), ErrorCause cause = ErrorCause::none);
    async::Task<void> refuse(net::Exchange &exchange, std::string_view reason, std::string message,
                             ErrorCause cause) {
        return refuse(exchange, reason, std::move(message), {}, {}, cause);
    }
    // The node has no memory for the request now; whoever passed it on may do so again.
    async::Task<void> refuse_for_memory(net::Exchange &exchange);
    async::Task<void> refuse_held(net::Exchange &exchange, PodPtr pod, std::string checkpoint);

    Node &node_;
    Registry &registry_;
    Roster &roster_;
    Services &services_;
    LocalPods &pods_;
    const std::string authorization_;
    const std::string update_key_;
    std::string challenge_; // for the next image
    uint64_t least_generation_ = 0;
    const std::shared_ptr<const char> uploads_ = std::make_shared<char>(); // each OTA upload holds a copy
    const std::shared_ptr<const char> log_followers_ = std::make_shared<char>(); // each holds a copy
};

} // namespace kube32::kubelet
