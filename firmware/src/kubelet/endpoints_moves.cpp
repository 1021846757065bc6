// Freezes, snapshots and thaws: what a move asks of its source (docs/internals/moves.md).
#include "endpoints.hpp"

#include "query.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/k32s_writer.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::kubelet {

namespace {

constexpr uint32_t start_poll_ms = 5;

// A restored pod is Ready in the API before its node has read the response to that status write.
async::Task<void> wait_for_start(async::Loop &loop, PodWorker &pod, Container &container,
                                 uint64_t timeout_ms) {
    const uint64_t deadline_ms = loop.now_ms() + timeout_ms;
    while (container.run() != nullptr && container.run()->holds(Run::start) && !pod.is_silent() &&
           loop.now_ms() < deadline_ms) {
        co_await loop.sleep(start_poll_ms);
    }
}

// A snapshot in pieces: what is large where it lies, and what stands between in texts of its own.
class Pieces final : public ByteSink {
  public:
    Pieces(Bytes memory, const Run &run) : memory_(memory), sections_(run.section_bytes()) {
        for (const auto &[type, parts] : run.packed) {
            for (const wasm::SharedText &part : parts) {
                if (part->size() > copied_bytes) {
                    shared_.push_back(part);
                }
            }
        }
    }
    bool write(Bytes piece) override {
        const auto lies_in = [piece](Bytes place) {
            return piece.data() >= place.data() && piece.data() < place.data() + place.size();
        };
        if (piece.empty()) {
            return true;
        }
        const bool is_shared = next_ < shared_.size() && lies_in(as_bytes(*shared_[next_]));
        next_ += is_shared;
        if (is_shared || lies_in(memory_) || lies_in(sections_)) {
            all.push_back({piece, {}});
        } else {
            if (all.empty() || !all.back().memory.empty()) {
                all.push_back({});
            }
            all.back().text += as_text(piece);
        }
        return true;
    }
    struct Piece {
        Bytes memory;
        std::string text;
        Bytes bytes() const { return memory.empty() ? as_bytes(text) : memory; }
    };
    std::vector<Piece> all;

  private:
    Bytes memory_;
    Bytes sections_;
    static constexpr size_t copied_bytes = 128; // smaller parts are not worth a write of their own
    std::vector<wasm::SharedText> shared_;      // in the snapshot's order
    size_t next_ = 0;
};

// Answers with a snapshot whose first piece holds the header and whose last holds the trailer.
async::Task<bool> send(async::Loop &loop, net::Exchange &exchange, std::span<const Pieces::Piece> pieces) {
    const Bytes header = pieces.front().bytes();
    exchange.begin(200);
    exchange.header("Content-Type", names::k32s_content_type);
    exchange.header(names::k32s_image_sha256,
                    hex(header.subspan(k32s::header::image_sha256, sizeof(Digest))));
    exchange.header(names::k32s_snapshot_sha256, hex(pieces.back().bytes().last(k32s::trailer_bytes)));
    std::string time;
    Field(static_cast<unsigned long long>(load_le<uint64_t>(header.data() + k32s::header::pod_time_ms)))
        .append_to(time);
    exchange.header(names::k32s_pod_time_ms, time);
    uint64_t length = 0;
    for (const Pieces::Piece &piece : pieces) {
        length += piece.bytes().size();
    }
    exchange.body_of(length);
    for (const Pieces::Piece &piece : pieces) {
        const auto sent =
            co_await async::within(loop, limits::snapshot_read_stall_ms, exchange.write(piece.bytes()));
        if (!sent || !*sent) {
            exchange.close_after();
            co_return false;
        }
    }
    const bool ended = co_await exchange.end();
    co_return ended;
}

// A pod that is already held still gives its snapshot, which may be the only copy of its state.
bool opts_out(const PodWorker &pod) {
    return !pod.hold && pod.pod()->annotation(names::ann_migration) == "Never";
}

} // namespace

async::Task<void> Endpoints::refuse_held(net::Exchange &exchange, PodPtr pod, std::string checkpoint) {
    return refuse(exchange, "Held", words(text::answers::held, pod->space(), pod->name(), checkpoint),
                  std::vector<std::string>(), checkpoint);
}

async::Task<bool> Endpoints::send_snapshot(net::Exchange &exchange, Run &run) {
    const memory::Pin pin(run.instance().linear_memory());
    const wasm::StateSource source = run.capture();
    const SnapshotWriter writer(source);
    Pieces pieces(source.memory(), run);
    writer.write(pieces);
    const bool is_sent = co_await send(node_.loop, exchange, pieces.all);
    co_return is_sent;
}

// The state that the node saved when it stopped is a complete snapshot.
async::Task<void> Endpoints::send_from_disk(net::Exchange &exchange, Found found, Hold hold) {
    const platform::KeptFile file(found.container->kept_file());
    const Error error = file.content().size() < k32s::header::bytes + k32s::trailer_bytes
                            ? Error(ErrorKind::io, "the pod's saved state cannot be read")
                            : found.pod->hold_on_disk(std::move(hold));
    if (error) {
        co_await refuse(exchange, "ServiceUnavailable", std::string(error.text()));
        co_return;
    }
    const Pieces::Piece whole{file.content(), {}};
    co_await send(node_.loop, exchange, std::span(&whole, 1));
}

async::Task<void> Endpoints::checkpoint(Request request) {
    const std::string leave = net::parameter(request.query, "leave").value_or("running");
    const std::string name = net::parameter(request.query, "checkpoint").value_or("");
    const std::string uid = net::parameter(request.query, "uid").value_or("");
    const std::string timeout = net::parameter(request.query, "timeoutMs").value_or("10000");
    const auto timeout_ms = number(timeout);
    const bool stays = leave == "frozen";
    if (leave != "running" && !stays) {
        co_await refuse(request.exchange, "BadRequest", words(text::answers::leave_invalid, leave));
        co_return;
    }
    if (!timeout_ms || *timeout_ms < limits::pod_freeze_timeout_min_ms ||
        *timeout_ms > limits::pod_freeze_timeout_max_ms) {
        co_await refuse(request.exchange, "BadRequest", words(text::answers::timeout_invalid, timeout));
        co_return;
    }
    if (name.empty() != uid.empty() || (!name.empty() && !stays)) {
        co_await refuse(request.exchange, "BadRequest", std::string(text::answers::held_invalid.text));
        co_return;
    }
    const Found found = co_await find(request);
    if (found.pod == nullptr) {
        co_return;
    }
    const PodPtr pod = found.pod;
    Container &container = *found.container;
    if (is_true(net::parameter(request.query, "periodic"))) {
        pod->guard();
    }
    co_await wait_for_start(node_.loop, *pod, container, *timeout_ms);
    const async::Turn::Taken turn = co_await pod->turn.take();
    const Hold hold{name, uid};
    if (pod->hold && !(*pod->hold == hold)) {
        const std::string other = pod->hold->checkpoint;
        const PodWorker::Look looked = co_await pod->look();
        if (looked != PodWorker::Look::goes_on) {
            co_await refuse_held(request.exchange, pod, other);
            co_return;
        }
    }
    std::vector<std::string> blockers;
    if (opts_out(*pod)) {
        blockers.emplace_back(text::blockers::migration_never.text);
    }
    if (blockers.empty() && !name.empty() && container.is_on_disk() && pod->containers().size() == 1) {
        co_await send_from_disk(request.exchange, found, hold);
        co_return;
    }
    if (!memory::has_free(memory::Work::keeps, container.luggage_bytes())) {
        co_await refuse_for_memory(request.exchange);
        co_return;
    }
    const std::shared_ptr<Run> run = container.kept_run(); // the pod may end while it is frozen or sent
    ErrorCause cause = ErrorCause::none;
    if (run == nullptr || !run->has_begun() || run->has_ended() || run->is_starting()) {
        cause = blockers.empty() ? ErrorCause::not_running : ErrorCause::none;
        blockers.push_back(words(text::blockers::not_running, container.name()));
    } else if (!run->entry_point().empty()) {
        blockers.push_back(words(text::blockers::entry_point, run->entry_point()));
    }
    const Run::Holder holder = stays ? Run::move : Run::save;
    const bool held_before = run != nullptr && run->holds(holder);
    if (blockers.empty()) {
        const bool is_forced = node_.is_leaving || is_true(net::parameter(request.query, "force"));
        const bool is_frozen = co_await run->freeze(holder, *timeout_ms,
                                                    is_forced ? Run::Urgency::forced : Run::Urgency::patient);
        container.report_ended_call();
        if (!is_frozen) {
            const std::string why = run->why_not_frozen(*timeout_ms);
            blockers.push_back(why);
            co_await refuse(request.exchange, "Timeout", why, blockers, std::string(),
                            run->was_held_by_call() ? ErrorCause::outbound_call : ErrorCause::none);
            co_return;
        }
        bool is_only_too_large = false;
        blockers = container.pack(is_only_too_large);
        cause = is_only_too_large ? ErrorCause::state_too_large : ErrorCause::none;
        if (!blockers.empty() && !held_before) {
            run->thaw(holder);
        }
    }
    if (!blockers.empty()) {
        std::string message;
        for (const std::string &blocker : blockers) {
            message += message.empty() ? blocker : "; " + blocker;
        }
        co_await refuse(request.exchange, "NotMovable", message, blockers, std::string(), cause);
        co_return;
    }
    if (!name.empty()) {
        pod->hold_for(hold);
        if (!pod->remove_spec()) {
            co_await refuse(request.exchange, "ServiceUnavailable",
                            std::string(text::blockers::spec_stays.text));
            co_return;
        }
    }
    if (stays) {
        pod->refresh();
    }
    struct Thaw { // the pod goes on also when its reader has gone in the middle
        Container &container;
        Run::Holder holder;
        ~Thaw() {
            if (holder == Run::save && container.run() != nullptr) {
                container.run()->thaw(Run::save);
                container.refresh();
            }
        }
    };
    const Thaw thaw{container, holder};
    if (stays) { // what the pod published here arrives before what its replacement publishes
        co_await run->publisher()->drain(limits::topic_delivery_ms);
    }
    const bool is_sent = co_await send_snapshot(request.exchange, *run);
    if (is_sent && run->holds(Run::move)) {
        pod->handed_in().set();
    }
}

async::Task<void> Endpoints::blockers(Request request) {
    const Found found = co_await find(request);
    if (found.pod == nullptr) {
        co_return;
    }
    const PodPtr pod = found.pod;
    Container &container = *found.container;
    std::string text;
    StringSink sink(text);
    JsonWriter json(sink);
    json.begin_object();
    json.name("blockers");
    json.begin_array();
    if (opts_out(*pod)) {
        json.string(text::blockers::migration_never.text);
    }
    Run *run = container.run();
    if (run == nullptr || !run->has_begun() || run->has_ended()) {
        if (!container.is_on_disk()) {
            json.string(words(text::blockers::not_running, container.name()));
        }
    } else if (!run->entry_point().empty()) {
        json.string(words(text::blockers::entry_point, run->entry_point()));
    }
    json.end_array();
    json.end_object();
    co_await request.exchange.answer(200, json_type, text);
}

async::Task<void> Endpoints::thaw(Request request) {
    const Found found = co_await find(request);
    if (found.pod == nullptr) {
        co_return;
    }
    const PodPtr pod = found.pod;
    const async::Turn::Taken turn = co_await pod->turn.take();
    bool thawed = false;
    if (pod->hold) {
        const std::string checkpoint = pod->hold->checkpoint;
        const PodWorker::Look looked = co_await pod->look();
        if (looked == PodWorker::Look::unknown) {
            co_await refuse(request.exchange, "ServiceUnavailable",
                            words(text::answers::hold_unknown, checkpoint));
            co_return;
        }
        if (looked == PodWorker::Look::stays) {
            co_await refuse_held(request.exchange, pod, checkpoint);
            co_return;
        }
        if (looked == PodWorker::Look::dropped) {
            roster_.drop_held(pod);
        }
        thawed = looked == PodWorker::Look::goes_on;
    } else if (pod->run() != nullptr) {
        const client::Answer owner =
            co_await node_.api.get(client::path_of("v1", pod->space(), "pods", pod->name()));
        if (!owner.ok() && !owner.is(403) && !owner.is(404)) {
            co_await refuse(request.exchange, "ServiceUnavailable", owner.why);
            co_return;
        }
        thawed = owner.ok() && owner.object != nullptr && owner.object->uid() == pod->uid() && pod->thaw();
    }
    if (!thawed) {
        co_await refuse(request.exchange, "NotFound",
                        words(text::answers::not_frozen, pod->space(), pod->name()));
        co_return;
    }
    co_await request.exchange.answer(200, json_type, R"({"thawed":true})");
}

} // namespace kube32::kubelet
