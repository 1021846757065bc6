// Requests from the control plane to kubelets, including its own.
//
// The address comes from the Node's status, but the kubelet has to prove its identity with its certificate.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/net/client.hpp"

namespace kube32::api {

struct KubeletLink;

// Adds to a counter for as long as it exists.
class CountedUse {
  public:
    CountedUse() = default;
    ~CountedUse() { release(); }
    CountedUse(const CountedUse &) = delete;
    CountedUse &operator=(const CountedUse &) = delete;

    // False if the counter would exceed `limit`. True without a change if it was taken before.
    bool take(size_t &counter, size_t limit, size_t amount = 1);
    void release();

  private:
    size_t *counter_ = nullptr;
    size_t amount_ = 0;
};

// Who needs a connection to a kubelet. The value is how many connections must remain for the callers before
// it.
enum class Caller : uint8_t { control_plane, pod, user };

// A kubelet's response, whose body is read as it arrives. It can be used for one request after another.
class KubeletStream final : public net::BodySource {
  public:
    KubeletStream();
    ~KubeletStream();

    // How long the kubelet may be silent; kubelet_answer_ms by default.
    uint32_t answer_ms;
    // Whether that limit ends when the head has arrived.
    bool is_endless = false;
    // Whether the last read failed on that limit.
    bool has_stalled = false;
    Caller caller = Caller::control_plane;
    // Background requests to a node wait briefly for one another, because a second connection costs a
    // handshake.
    bool is_background = false;
    // The node on whose behalf the request is forwarded, if any.
    std::string_view origin;

    const net::ResponseHead &head() const { return response_->head; }
    uint32_t status() const { return head().status; }
    // 0 at the end; negative if the connection breaks or stalls.
    async::Task<int32_t> read(MutableBytes into) override;
    // Null if the body is incomplete, longer than `most` bytes or not JSON.
    async::Task<Value> read_json(size_t most);
    void close();

  private:
    friend class Kubelets;
    std::shared_ptr<KubeletLink> link_;
    std::optional<net::Response> response_;
    CountedUse connection_;
    CountedUse background_;
};

// The status of a response, or of the failure to get one, and its body or Status.
struct KubeletAnswer {
    uint32_t status = 0;
    Value body;
};

class Kubelets final : public Component {
  public:
    explicit Kubelets(Cluster &cluster);
    ~Kubelets() override;

    // 404 for an unknown node, 502 if the peer is not its kubelet, 503 if it is unreachable, 504 if it does
    // not respond in time. If nothing was sent, the failure has the header names::header_not_delivered.
    // It waits for one of the cluster_kubelet_connections, and fails with 503 if none becomes free.
    // The arguments must outlive the task. Set `is_sent_once` in requests for pods.
    // One for a pod never runs after a later one, once it was abandoned (proxy/generation.hpp).
    async::Task<Failure> request(std::string_view node, net::Client::Request request, KubeletStream &into);
    // A request without a body, whose response is a small JSON document.
    async::Task<KubeletAnswer> ask(std::string_view node, const char *method, std::string_view target,
                                   uint32_t answer_ms);

    // By node, until when NodeQueries skips one that timed out, so that it delays one decision and not each.
    Value silent_until;

    void changed(Kind kind, const Value &old, const Value &now) override;

  private:
    Failure link_to(std::string_view node, std::shared_ptr<KubeletLink> &into);
    void unlink(std::string_view node);
    void close_surplus_idle();
    Failure admit(std::string_view origin, std::optional<std::string_view> generation);

    Cluster &cluster_;
    size_t busy_connections_ = 0;
    Value least_generations_; // by the node that sends requests
    std::vector<std::shared_ptr<KubeletLink>> links_;
};

// "/ENDPOINT/NAMESPACE/POD/CONTAINER", by default with the first container.
std::string container_path(const char *endpoint, const Value &pod, std::string_view container = {});

} // namespace kube32::api
