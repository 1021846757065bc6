// Requests to pods and what becomes of them, whatever the way to the pod.
#pragma once

#include "kube32/async/task.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/net/message.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kube32::proxy {

using Headers = std::vector<std::pair<std::string, std::string>>;

struct PodRequest {
    std::string method;
    std::string target; // the path with its query, as it was written, with a leading "/"
    Headers headers;
    std::string body;
    std::string client; // the address that it came from, or the pod
    // The pods that NetworkPolicy lets the client call; nothing: all.
    std::optional<std::vector<std::string>> only;
    bool near_first = false; // pods of this node are asked before others
    // From rules, a page or a driver to a Device of their namespace, so ingress rules do not apply.
    bool is_exempt = false;
};

// An answer's body, read as it arrives. Its sender learns when it goes.
class Body : public net::BodySource {
  public:
    virtual ~Body() = default;
};

enum class Fate : uint8_t {
    answered,
    // No pod has seen the request:
    missed,
    busy,      // the pod has too many others
    soon,      // the pod is frozen or moves
    elsewhere, // the pod is not on this node
    no_port,   // the Service does not have this port
    // A pod may have seen it:
    lost,
    late,
};

struct PodAnswer {
    Fate fate = Fate::missed;
    uint32_t status = 0;
    Headers headers;
    int64_t length = -1;        // of the body, where it is known
    std::unique_ptr<Body> body; // nothing: there is none
    std::string cause;          // of what is no answer
    uint32_t stall_ms = 0;      // for which a client may take nothing; 0: stream_write_stall_ms

    bool is_answered() const { return fate == Fate::answered; }
};

// A way to reach pods.
class Pods {
  public:
    virtual ~Pods() = default;
    virtual async::Task<PodAnswer> call(const std::string &space, const std::string &pod,
                                        const PodRequest &request) = 0;
};

// --- answers in a pod's place: the pod ABI's JSON

PodAnswer in_its_place(const abi::Answer &answer);
PodAnswer in_words(uint32_t status, std::string_view message);
PodAnswer in_text(uint32_t status, std::string_view type, std::string_view text);
// For a request that no pod has answered; `service` as the client knows it.
PodAnswer in_its_place(PodAnswer missed, std::string_view service);

// --- headers

// Those that frame a message or belong to a connection, which each side of a proxy has of its own.
bool is_framing(std::string_view name);
// Whether a pod's header reaches the client: it must not pass for one of the nodes' marks.
bool is_for_clients(std::string_view name);
bool has_no_body(uint32_t status);

} // namespace kube32::proxy

template <> inline constexpr bool kube32::async::is_response<kube32::proxy::PodAnswer> = true;
