// One request as its handler sees it, and the handler's answer.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::net {
class Exchange;
}

namespace kube32::api {

class InlineModules;

// Who sent a request.
struct UserInfo {
    std::string name;
    Value groups; // an array of strings
    // The name of the node whose credential this is; "" for other users.
    std::string_view node() const;
    // Whether it is an administrator or a controller, whom nothing is forbidden.
    bool is_privileged() const;
};

// A request over HTTP, or a write of a controller.
struct Call {
    explicit Call(Cluster &in);
    // A call of the control plane itself.
    Call(Cluster &in, Kind kind, std::string_view its_verb, std::string_view its_ns,
         std::string_view its_name);
    ~Call();
    Call(const Call &) = delete;
    Call &operator=(const Call &) = delete;

    Cluster &cluster;
    net::Exchange *exchange = nullptr; // nullptr in calls of the control plane itself
    UserInfo user;
    bool is_plaintext = false; // it came to the listener without TLS

    std::string_view method;
    std::string_view path;       // percent-encoded, without the query
    std::string_view query_part; // "?" and the query as it came, or ""
    Value query;                 // decoded: an array of strings for each name

    // get, list, watch, create, update, patch, delete or deletecollection.
    std::string_view verb;
    // nullptr for the virtual resources (join, users, topics, bindings) and for other paths.
    const Resource *resource = nullptr;
    bool is_resource = true;
    bool is_virtual = false;
    std::string_view group;
    std::string plural, ns, name, subresource;
    std::string_view rest; // the path after the subresource and its "/", percent-encoded
    bool has_rest = false;
    std::string_view selected_name; // of a list with fieldSelector=metadata.name=...

    // The server reads it for a Handler; a StreamHandler may call read_body().
    std::string body;
    Value warnings; // an array of strings for the Warning header
    bool dry_run = false;
    // The managedFields that a server-side apply has computed.
    Value applied;

    // The first value of a query parameter, or of a header; "" if it is missing.
    std::string_view q(const char *parameter) const;
    bool flag(const char *parameter) const;
    std::string_view header(const char *header_name) const;
    // The Content-Type in lower case, without parameters; application/json if it is missing.
    std::string media_type() const;
    // Whether a node or a controller sent it. The journal may delay their writes.
    bool is_agent() const;

    // Sets `user` from the request's credential. Called again after waiting for a body, so that a revoked
    // client cannot complete a request that it held open. 401.
    Failure authenticate();
    // Ends the watches, streams and downloads of a user whose credential this call has revoked.
    void end_requests_of(std::string_view revoked) const;

    // The store key of the object in the path.
    std::string key() const;
    // The object in the path, or 404.
    Failure existing(Value &into) const;
    // Fills `body`. 400, 401, 413 or 503.
    async::Task<Failure> read_body(size_t limit);
    // Decodes `body` as an object of the requested kind and checks its fields. 400, 415 or 503.
    Failure object(Value &into);
    // Sets `dry_run` from the query. 422.
    Failure read_dry_run();

    // Like read_body(api_body_bytes), but long modules in a pod or template go to flash and do not count.
    async::Task<Failure> read_object_body();
    // Extracts the remaining modules from what was decoded of such a body.
    Failure take_modules(Value &decoded);
    // The 400 after a failed read from `exchange`.
    Failure incomplete_body() const;

  private:
    Failure reserve_body(size_t limit);

    size_t reserved_bytes_ = 0; // of Capacity::request_bytes
    std::unique_ptr<InlineModules> modules_;
};

// What a handler returns; the server adds the call's warnings and sends it.
struct Answer {
    // The handler has answered through `exchange` itself.
    Answer();
    Answer(Failure failure);
    // JSON.
    Answer(uint32_t its_status, const Value &json);
    Answer(uint32_t its_status, std::string_view its_type, Arg text);
    Answer(Answer &&) noexcept;
    Answer &operator=(Answer &&) noexcept;
    ~Answer();

    uint32_t status = 0;
    std::string_view type; // "" for JSON; otherwise `body` is a string that is sent as it is
    Value body;
    Value headers; // an object
};

// Parses an Accept header into an array of {media, q and other parameters}, the preferred one first. 406.
Failure accepted(std::string_view accept, Value &clauses);
// One object of the call's kind as the Accept header asks: JSON, a Table or its metadata.
Answer answer(Call &call, uint32_t status, const Value &object);
// 201 with an object that is never stored, such as a review.
Answer answer_unstored(Call &call, const Value &object);
// Sends an array of objects as a list, a Table or a metadata list. `metadata` is that of the list.
async::Task<Answer> answer_list(Call &call, Value items, Value metadata);

// One of the limited places for watches and followed logs, held until this is destroyed.
class StreamSlot {
  public:
    StreamSlot() = default;
    ~StreamSlot();
    StreamSlot(const StreamSlot &) = delete;
    StreamSlot &operator=(const StreamSlot &) = delete;
    // 429, naming the limit.
    Failure take(Call &call);

  private:
    size_t *count_ = nullptr;
};

} // namespace kube32::api
