// Requests to the API server and what it answers.
#include "kube32/client/api.hpp"

#include "../net/work_ticket.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/client/managed_fields.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/json/packed.hpp"

#include <array>
#include <utility>

namespace kube32::client {

namespace {

constexpr uint32_t answer_ms = 30000;
constexpr uint32_t memory_wait_ms = 2000;
constexpr uint32_t memory_poll_ms = 20;
constexpr uint32_t borrow_wait_ms = 2000;

bool lacks_heap_for_session() {
    return !memory::has_free(memory::Work::grows, limits::tls_handshake_bytes);
}

Answer unanswered() {
    Answer none;
    none.why = "the API server is not responding";
    return none;
}

ErrorCause cause_of(const Answer &refusal) {
    const JsonView status = refusal.object == nullptr ? JsonView() : refusal.object->whole();
    for (const JsonView cause : status["details"]["causes"]) {
        if (cause["reason"].is(text::causes::plaintext_refused.text)) {
            return ErrorCause::plaintext_refused;
        }
    }
    return ErrorCause::none;
}

} // namespace

Object::~Object() {
    memory::give_back(tokens_);
}

ObjectPtr Object::read(std::string text, Owner owner) {
    bool lacks_memory = false;
    return read(std::move(text), owner, lacks_memory);
}

ObjectPtr Object::read(std::string text, Owner owner, bool &lacks_memory) {
    PackedJson packed;
    const Error error = PackedJson::parse(text, packed);
    lacks_memory = error.kind() == ErrorKind::memory;
    if (error || !packed.root().is_object()) {
        return nullptr;
    }
    const size_t text_bytes = text.size();
    std::string().swap(text);
    ObjectPtr object = make(packed.tokens(), text_bytes, owner);
    lacks_memory = object == nullptr;
    return object;
}

ObjectPtr Object::read_in_place(std::string_view text, Owner owner) {
    PackedJson packed;
    if (PackedJson::parse(text, packed) || !packed.root().is_object()) {
        return nullptr;
    }
    return make(packed.tokens(), text.size(), owner);
}

ObjectPtr Object::make(Bytes tokens, size_t text_bytes, Owner owner) {
    auto made = std::make_shared<Object>();
    made->tokens_ = static_cast<uint8_t *>(owner == Owner::pod ? memory::take_record(tokens.size())
                                                               : std::malloc(tokens.size()));
    if (made->tokens_ == nullptr) {
        return nullptr;
    }
    std::memcpy(made->tokens_, tokens.data(), tokens.size());
    made->text_bytes_ = text_bytes;
    return made;
}

uint64_t Object::version() const {
    return std::strtoull((*this)["metadata"]["resourceVersion"].text("0").c_str(), nullptr, 10);
}

std::string_view Answer::explained() const {
    if (cause == ErrorCause::untrusted_certificate) {
        return text::backup::other_ca.text;
    }
    if (is(401) || cause == ErrorCause::plaintext_refused) {
        return text::backup::revoked.text;
    }
    return why.empty() ? std::string_view(text::migration::no_answer.text) : std::string_view(why);
}

std::string path_of(std::string_view group, std::string_view space, std::string_view plural,
                    std::string_view name) {
    std::string path(group == "v1" ? "/api/" : "/apis/");
    path += group;
    if (!space.empty()) {
        path += "/namespaces/";
        path += net::escaped(space);
    }
    path += '/';
    path += plural;
    if (!name.empty()) {
        path += '/';
        path += net::escaped(name);
    }
    return path;
}

async::Task<bool> wait_for_room(async::Loop &loop, std::string &text, size_t more) {
    for (uint32_t waited_ms = 0; !memory::has_room_for(text, more); waited_ms += memory_poll_ms) {
        if (text.size() + more > memory::ordinary_text_bytes) {
            co_return false;
        }
        if (waited_ms >= memory_wait_ms) { // it may tell of a deletion, so it takes the last of the reserve
            std::string larger;
            if (!memory::has_block_anywhere(memory::ordinary_text_bytes + 1)) {
                co_return false;
            }
            larger.reserve(memory::ordinary_text_bytes);
            text.swap(larger.append(text));
            break;
        }
        co_await loop.sleep(memory_poll_ms);
    }
    co_return true;
}

Api::Api(async::Loop &loop, net::Place place, std::string token, std::string_view agent)
    : writers(loop, limits::node_request_slots), loop_(loop), client_(loop, place),
      authorization_(token.empty() ? "" : "Bearer " + token), agent_(agent),
      requests_(loop, limits::node_request_slots), calls_(loop, limits::node_call_slots) {
    if (place.reuse_wait_ms != 0) {
        place.reuse_wait_ms = 0;
        place.most_idle = 1;
        watch_client_.emplace(loop, place);
        lease_client_.emplace(loop, std::move(place));
    }
}

async::Task<void> Api::turn_of(async::Slot &writer) {
    co_await writer.granted.wait();
    co_await net::WorkTicket::until_affordable(loop_, net::WorkTicket::request_bytes,
                                               limits::api_handshake_ms);
}

// The watch opens its own connection. If it took the only one, the next request would need a handshake just
// when the listed pods have filled the heap.
// The Lease borrows an idle connection. Once it finds none, it opens one that no other request can take.
net::Client &Api::client_for(Lane lane) {
    if (lane == Lane::watch && watch_client_) {
        return *watch_client_;
    }
    const bool is_apart =
        lane == Lane::lease && lease_client_ && (lease_client_->has_idle() || !client_.has_idle());
    return is_apart ? *lease_client_ : client_;
}

async::Task<Result<net::Response>> Api::open(std::string_view method, std::string path, std::string_view type,
                                             std::string body, Lane lane) {
    const std::string authorization = authorization_; // `use_token` may replace it while this request waits
    const net::Header headers[] = {
        {"User-Agent", agent_}, {"Accept", "application/json"}, {"Authorization", authorization}};
    net::Client::Request request;
    request.method = method;
    request.target = path;
    request.headers = std::span(headers).first(authorization_.empty() ? 2 : 3);
    request.type = type;
    request.body = body;
    request.is_urgent = lane == Lane::lease;
    request.response_ms =
        lane == Lane::lease ? uint32_t(limits::node_lease_renew_ms) : uint32_t(limits::node_response_ms);
    net::WorkTicket ticket;
    if (lane == Lane::lease && lease_client_) {
        async::Waiter borrower;
        if (!lease_client_->has_idle()) {
            client_.reserve_idle(borrower);
        }
        // A further session would cost more than this wait. A ticket would hold up the request that has the
        // connection.
        const auto has_idle = [this] { return client_.has_idle() || lease_client_->has_idle(); };
        for (uint32_t waited_ms = 0; waited_ms < borrow_wait_ms && !has_idle() && lacks_heap_for_session();
             waited_ms += memory_poll_ms) {
            co_await loop_.sleep(memory_poll_ms);
        }
        const bool needs_ticket = has_idle(); // a handshake takes its own
        if (needs_ticket &&
            !ticket.take(loop_, net::WorkTicket::request_bytes, net::WorkTicket::Priority::urgent)) {
            co_await ticket.wait(loop_);
        }
    }
    auto response = co_await client_for(lane).ask(request);
    co_return response;
}

async::Task<Result<net::Response>> Api::pass(net::Client::Request request, bool as_node) {
    async::Slot slot(calls_);
    co_await slot.granted.wait();
    std::vector<net::Header> headers(request.headers.begin(), request.headers.end());
    headers.push_back({"User-Agent", agent_});
    const std::string authorization = as_node ? authorization_ : std::string();
    if (!authorization.empty()) {
        headers.push_back({"Authorization", authorization});
    }
    request.headers = headers;
    auto response = co_await client_.ask(request);
    co_return response;
}

// `is_kept`: whether what the server sends for a success is wanted.
async::Task<Answer> Api::read(net::Response &response, bool is_kept) {
    Answer answer;
    answer.status = response.head.status;
    const auto retry = response.head.headers.find("retry-after");
    answer.retry_after_ms =
        retry ? 1000 * uint32_t(std::strtoul(std::string(*retry).c_str(), nullptr, 10)) : 0;
    const bool is_wanted = is_kept || !answer.ok();
    std::string text;
    ManagedFieldsFilter filter(0);
    std::array<uint8_t, 256> piece;
    int32_t got = 1;
    while (got > 0) {
        got = co_await response.read(piece);
        if (got > 0 && is_wanted) {
            const bool has_room = co_await wait_for_room(loop_, text, size_t(got));
            if (!has_room || text.size() + size_t(got) > limits::api_body_bytes) {
                break;
            }
            filter.append(std::span(piece).first(size_t(got)), text);
        }
    }
    answer.object = got == 0 && is_wanted ? Object::read(std::move(text)) : nullptr;
    if (answer.ok() && is_kept && answer.object == nullptr) {
        answer.why =
            got < 0 ? "the response was cut off" : "the object does not fit in the node's free memory";
    }
    if (!answer.ok()) {
        answer.why = answer.object == nullptr ? std::string() : (*answer.object)["message"].text();
        if (answer.why.empty()) {
            answer.why = "status ";
            Field(answer.status).append_to(answer.why);
        }
        answer.cause = cause_of(answer);
    }
    co_return answer;
}

async::Task<Answer> Api::answer(std::string_view method, std::string path, std::string_view type,
                                std::string body, bool is_kept, Lane lane) {
    if (body.empty() && method != "DELETE" && type.ends_with("json")) { // a checked JsonText has failed
        Answer none;
        none.why = text::statuses::no_memory_now.text;
        co_return none;
    }
    std::optional<async::Slot> slot;
    if (lane == Lane::shared && !slot.emplace(requests_).granted.is_set()) {
        const bool is_granted = co_await async::wait_for(loop_, slot->granted, answer_ms);
        if (!is_granted) {
            co_return unanswered();
        }
    }
    const auto whole = [](Api &api, std::string_view method_, std::string path_, std::string_view type_,
                          std::string body_, bool is_kept_, Lane lane_) -> async::Task<Answer> {
        auto response = co_await api.open(method_, std::move(path_), type_, std::move(body_), lane_);
        if (!response) {
            Answer none;
            none.why = response.error().text();
            none.cause = response.error().cause();
            co_return none;
        }
        Answer answer = co_await api.read(*response, is_kept_);
        co_return answer;
    };
    auto found = co_await async::within(
        loop_, answer_ms, whole(*this, method, std::move(path), type, std::move(body), is_kept, lane));
    if (!found) {
        co_return unanswered();
    }
    co_return std::move(*found);
}

std::optional<uint64_t> quantity(std::string_view text) {
    const auto found = Quantity::parse(text);
    constexpr int64_t most = 9'000'000'000'000'000'000; // what is more fits nowhere either
    if (!found || found->whole < 0) {
        return std::nullopt;
    }
    return uint64_t(std::min(found->to_int(), most));
}

std::optional<double> amount(std::string_view text) {
    const auto found = Quantity::parse(text);
    if (!found || found->whole < 0) {
        return std::nullopt;
    }
    return double(found->whole) + double(found->nanos) / 1e9;
}

} // namespace kube32::client
