// The Kubernetes API as a client: objects by their paths, answers with what the server says.
#pragma once

#include "kube32/async/slots.hpp"
#include "kube32/json/view.hpp"
#include "kube32/net/client.hpp"

#include <memory>

namespace kube32::client {

// A JSON object, packed, with the way to its fields. It does not change.
class Object {
  public:
    enum class Owner : uint8_t { node, pod }; // a pod's object is one of its records (base/pod_pool.hpp)

    Object() = default;
    Object(const Object &) = delete;
    Object &operator=(const Object &) = delete;
    ~Object();

    // Nothing when the text is no JSON object, or memory is short.
    static std::shared_ptr<const Object> read(std::string text, Owner owner = Owner::node);
    // The same, but it tells the two causes apart.
    static std::shared_ptr<const Object> read(std::string text, Owner owner, bool &lacks_memory);
    // The same for a text that stays its caller's, such as a file in flash.
    static std::shared_ptr<const Object> read_in_place(std::string_view text, Owner owner = Owner::node);
    JsonView operator[](StringArg name) const { return whole()[name]; }
    JsonView whole() const { return JsonView(tokens_); }
    std::string text() const { return whole().json(); }
    size_t text_bytes() const { return text_bytes_; } // as it was read

    std::string namespace_() const { return (*this)["metadata"]["namespace"].text(); }
    std::string name() const { return (*this)["metadata"]["name"].text(); }
    std::string uid() const { return (*this)["metadata"]["uid"].text(); }
    uint64_t version() const;
    // The value of an annotation; `has_annotation` tells an empty one from none.
    std::string annotation(std::string_view name) const {
        return (*this)["metadata"]["annotations"][name].text();
    }
    bool has_annotation(std::string_view name) const {
        return bool((*this)["metadata"]["annotations"][name]);
    }

  private:
    static std::shared_ptr<const Object> make(Bytes tokens, size_t text_bytes, Owner owner);

    uint8_t *tokens_ = nullptr;
    size_t text_bytes_ = 0;
};
using ObjectPtr = std::shared_ptr<const Object>;

struct Answer {
    uint32_t status = 0; // 0: no answer came
    ObjectPtr object;    // if it is one
    std::string why;     // of a failure, in the server's words, or the connection's
    uint32_t retry_after_ms = 0;
    ErrorCause cause = ErrorCause::none;

    bool ok() const { return status >= 200 && status < 300; }
    bool is(uint32_t wanted) const { return status == wanted; }
    // The server has answered, and will answer the same again.
    bool is_final() const { return status >= 400 && status < 500 && status != 408 && status != 429; }
    // For a node's log: `why`, or what to do about an unknown CA or refused credentials. Never empty.
    std::string_view explained() const;
};

} // namespace kube32::client

template <> inline constexpr bool kube32::async::is_response<kube32::client::Answer> = true;

namespace kube32::client {

// "/api/v1/namespaces/NS/pods/NAME"; `group` is "v1" or "apps/v1". Without a namespace that of the whole
// cluster.
std::string path_of(std::string_view group, std::string_view space, std::string_view plural,
                    std::string_view name);

// A quantity such as 64Ki or 1.5M, rounded up; nothing if it is none.
std::optional<uint64_t> quantity(std::string_view text);
// The same as it is: 0.5 for 500m.
std::optional<double> amount(std::string_view text);

// As `memory::has_room_for`, but a text of ordinary size waits a while for other work to release memory.
async::Task<bool> wait_for_room(async::Loop &loop, std::string &text, size_t more);

inline constexpr std::string_view json_type = "application/json";
inline constexpr std::string_view patch_type = "application/merge-patch+json";

// Requests in flight have a fixed number of slots (docs/internals/memory.md).
class Api {
  public:
    enum class Lane : uint8_t {
        shared, // waits for one of `node_request_slots`
        own,    // the caller has a slot of its own
        lease,  // waits for nothing
        watch,  // as `own`, for a response that does not end
    };

    // `token` proves who we are; empty when a certificate does.
    Api(async::Loop &loop, net::Place place, std::string token, std::string_view agent);

    async::Task<Answer> get(std::string path) { return ask("GET", std::move(path), {}, {}); }
    async::Task<Answer> create(std::string path, std::string json) {
        return ask("POST", std::move(path), json_type, std::move(json));
    }
    async::Task<Answer> update(std::string path, std::string json) {
        return ask("PUT", std::move(path), json_type, std::move(json));
    }
    async::Task<Answer> patch(std::string path, std::string json) {
        return ask("PATCH", std::move(path), patch_type, std::move(json));
    }
    async::Task<Answer> ask(std::string_view method, std::string path, std::string_view type,
                            std::string body) {
        return answer(method, std::move(path), type, std::move(body), true, Lane::shared);
    }
    // For whom the status is enough: the response passes by without taking memory.
    async::Task<Answer> tell(std::string_view method, std::string path, std::string_view type,
                             std::string body, Lane lane = Lane::shared) {
        return answer(method, std::move(path), type, std::move(body), false, lane);
    }

    // A response that is read piece by piece. It takes no slot: the caller bounds their number.
    async::Task<Result<net::Response>> open(std::string_view method, std::string path,
                                            std::string_view type = {}, std::string body = {},
                                            Lane lane = Lane::own);
    // A request of somebody else: as it is, with this node's credential or with none of ours. It has one of
    // `node_call_slots` until its response begins.
    async::Task<Result<net::Response>> pass(net::Client::Request request, bool as_node);
    // The failure that an answer tells, read to its end.
    async::Task<Answer> failure(net::Response &response) { return read(response, true); }

    void use_token(const std::string &token) { authorization_ = token.empty() ? "" : "Bearer " + token; }
    // The idle connections of all requests but the Lease's are not used again.
    void renew() { client_.renew(); }
    void take_connections(Api &other) { client_.take_connections(other.client_); }
    // Whether a request has timed out since the last call. Those of `pass` may take long, and do not count.
    bool has_stalled_request() { return client_.take_timeout(); }

    // A writer of a status or an Event takes one before it builds the body, so that no bodies pile up.
    async::Slots writers;
    async::Task<void> turn_of(async::Slot &writer);

  private:
    net::Client &client_for(Lane lane);
    async::Task<Answer> answer(std::string_view method, std::string path, std::string_view type,
                               std::string body, bool is_kept, Lane lane);
    async::Task<Answer> read(net::Response &response, bool is_kept);

    async::Loop &loop_;
    net::Client client_;
    std::string authorization_;
    std::string_view agent_;
    std::optional<net::Client> lease_client_; // where requests wait in line for a connection
    std::optional<net::Client> watch_client_; // likewise
    async::Slots requests_;
    async::Slots calls_;
};

} // namespace kube32::client
