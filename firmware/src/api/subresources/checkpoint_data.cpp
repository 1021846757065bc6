#include "kube32/api/subresources/checkpoint_data.hpp"

#include "kube32/api/data/snapshot_pool.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/formats/k32s_reader.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/api_migration.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

// Validates a snapshot and measures its footprint.
class SnapshotMeter final : SnapshotSink {
  public:
    SnapshotReader reader{*this, nullptr, contract::any_node};
    SnapshotHeader head;

    Value footprint() const {
        return make_json("{memoryBytes:$,filesBytes:$,configBytes:$,channels:$,tableElements:$,eventBytes:$}",
                         head.memory_bytes, files_, config_, channels_, elements_, event_);
    }

  private:
    Error header(const SnapshotHeader &found) override {
        head = found;
        return {};
    }
    void memory(uint32_t, Bytes) override {}
    void global(const SnapshotGlobal &) override {}
    Error table(uint32_t, Bytes entries) override {
        elements_ = std::max(elements_, entries.size() / sizeof(uint32_t));
        return {};
    }
    void channel(uint32_t, std::string_view) override { channels_++; }
    void event(std::string_view, Bytes payload) override { event_ = std::max(event_, payload.size()); }
    Error section(uint16_t type, uint64_t, uint32_t length) override {
        if (type == uint16_t(k32s::Own::FILES)) {
            files_ = length;
        } else if (type == uint16_t(k32s::Own::CONFIG)) {
            config_ = length;
        }
        return {};
    }

    size_t files_ = 0, config_ = 0, channels_ = 0, elements_ = 0, event_ = 0;
};

Failure commit_snapshot(Cluster &cluster, Value &checkpoint, SnapshotMeter &meter,
                        const SnapshotPool::Handle &incoming) {
    if (const Error error = meter.reader.finish()) {
        return failure_of(error);
    }
    Call call(cluster, Kind::Checkpoint, "update", namespace_of(checkpoint), name_of(checkpoint));
    Value current;
    K32_TRY(call.existing(current));
    if (uid_of(current) != uid_of(checkpoint)) {
        return conflict(*call.resource, call.name, text::migration::data_replaced);
    }
    checkpoint = current;
    Value &status = checkpoint.edit("status");
    status.erase("dataGone");
    if (is_import(current)) {
        const auto taken_s = int64_t(meter.head.unix_time_ms / 1000);
        if (meter.head.unix_time_ms != 0 && fits_rfc3339(taken_s)) {
            status.set("takenAt", rfc3339(taken_s));
        }
        status.set("phase", "Saved");
    }
    status.set("sizeBytes", incoming->size);
    incoming->headers.set(names::k32s_snapshot_sha256,
                          status.set("snapshotSha256", hex(meter.reader.trailer())));
    incoming->headers.set(names::k32s_image_sha256, status.set("imageSha256", hex(meter.head.image_sha256)));
    incoming->headers.set(names::k32s_pod_time_ms, status.set("podTimeMs", meter.head.pod_time_ms));
    status.edit("footprint").update(meter.footprint());
    if (is_open(current) || is_kept(current)) {
        // Without a journal, a restart takes the Checkpoint along with its data.
        status.set("dataLasts", cluster.journal == nullptr);
    }
    K32_TRY(writes::put(call, current, checkpoint));
    cluster.pool->commit(incoming);
    return {};
}

void begin_snapshot(net::Exchange &exchange, const Value &headers, uint64_t size) {
    exchange.begin(200);
    exchange.header("Content-Type", names::k32s_content_type);
    for (const Member &header : headers) {
        exchange.header(header.key(), header.str());
    }
    exchange.body_of(size);
}

async::Task<Answer> send_snapshot(net::Exchange &exchange, SnapshotPool::Handle snapshot) {
    begin_snapshot(exchange, snapshot->headers, snapshot->size);
    size_t left = snapshot->size;
    for (const auto *segment = snapshot->first; segment != nullptr; segment = segment->next) {
        const Bytes piece(segment->bytes, std::min(left, SnapshotPool::segment_bytes));
        left -= piece.size();
        const bool is_sent = co_await exchange.write(piece);
        if (!is_sent) {
            co_return Answer();
        }
    }
    co_await exchange.end();
    co_return Answer();
}

Failure no_data_yet(const Call &call) {
    return Failure(503, say(text::answers::checkpoint_no_data_yet, call.name))
        .with_header("Retry-After", "1");
}

// Streams the snapshot from the source node, because the pool had no space for it or lost it in a restart.
async::Task<Answer> relay_snapshot(Call &call, Value source, std::string target) {
    KubeletStream stream;
    const net::Client::Request request{.method = "POST", .target = target};
    const Failure failure = co_await call.cluster.kubelets->request(source.str(), request, stream);
    if (failure || stream.status() != 200 || stream.head().body.kind != net::Framing::Kind::length) {
        co_return no_data_yet(call);
    }
    Value headers;
    for (const net::Header &header : stream.head().headers) {
        if (header.name.starts_with("X-Kube32-")) {
            headers.set(header.name, header.value);
        }
    }
    begin_snapshot(*call.exchange, headers, stream.head().body.length);
    uint8_t piece[SnapshotPool::segment_bytes];
    for (bool has_more = true; has_more;) {
        const int32_t got = co_await stream.read(piece);
        if (got < 0) {
            break;
        }
        async::Task<bool> step =
            got == 0 ? call.exchange->end() : call.exchange->write(Bytes(piece, size_t(got)));
        has_more = co_await step;
        has_more &= got > 0;
    }
    co_return Answer();
}

async::Task<Answer> upload_snapshot(Call &call, Value checkpoint) {
    Failure failure = co_await receive_snapshot(call.cluster, checkpoint, *call.exchange,
                                                call.exchange->request.body.length);
    if (failure.code() == 400) {
        failure = bad_request(say(text::answers::body_incomplete, failure.message()));
    }
    co_return failure ? Answer(std::move(failure)) : Answer(200, checkpoint);
}

Failure choose_transfer(Call &call, async::Task<Answer> &into) {
    Value checkpoint;
    K32_TRY(call.existing(checkpoint));
    if (call.verb == "update") {
        if (!call.header("Content-Type").empty() && call.media_type() != names::k32s_content_type) {
            return unsupported_media(
                cat("the body of the request was in an unknown format - accepted media types include: ",
                    names::k32s_content_type));
        }
        if (call.header("Content-Length").empty()) {
            return Failure(411, text::answers::length_required).with_reason("LengthRequired");
        }
        into = upload_snapshot(call, checkpoint);
    } else if (call.verb != "get") {
        return method_not_allowed();
    } else if (auto snapshot = call.cluster.pool->get(key_of(checkpoint))) {
        into = send_snapshot(*call.exchange, std::move(snapshot));
    } else if (!is_open(checkpoint)) {
        return Failure(404, say(text::answers::checkpoint_no_data, call.name))
            .with_details(object_details(*call.resource, call.name));
    } else {
        const Value pod = call.cluster.get(Kind::Pod, pod_key_of(checkpoint));
        const Value &source = checkpoint.at("status.nodeName");
        if (!source || !awaits(pod, checkpoint) || node_of(pod).empty() || source == node_of(pod)) {
            return no_data_yet(call); // the pod may be running there
        }
        into = relay_snapshot(call, source, snapshot_target(checkpoint, pod));
    }
    return {};
}

} // namespace

async::Task<Answer> checkpoint_data(Call &call) {
    async::Task<Answer> transfer;
    K32_CO_TRY(choose_transfer(call, transfer));
    co_return co_await transfer;
}

async::Task<Failure> receive_snapshot(Cluster &cluster, Value &checkpoint, net::BodySource &source,
                                      uint64_t size) {
    SnapshotPool::Handle incoming;
    K32_CO_TRY(cluster.pool->begin(key_of(checkpoint), size, incoming));
    SnapshotMeter meter;
    uint8_t buffer[SnapshotPool::segment_bytes];
    while (incoming->size < size) {
        const int32_t got = co_await source.read(buffer);
        if (got <= 0) {
            co_return bad_request(say(text::migration::stream_short, incoming->size, size));
        }
        const Bytes piece(buffer, size_t(got));
        if (const Error error = meter.reader.feed(piece)) {
            co_return failure_of(error);
        }
        K32_CO_TRY(cluster.pool->write(*incoming, piece));
        co_await cluster.loop.fair_turn();
    }
    co_await cluster.ready();
    co_return commit_snapshot(cluster, checkpoint, meter, incoming);
}

std::string snapshot_target(const Value &checkpoint, const Value &pod) {
    std::string target = cat(container_path("checkpoint", pod, checkpoint.str("spec.containerName")),
                             is_move(checkpoint) ? "?leave=frozen" : "?leave=running",
                             "&timeoutMs=", uint64_t(limits::pod_freeze_timeout_ms));
    if (is_move(checkpoint)) {
        return cat(target, "&checkpoint=", name_of(checkpoint), "&uid=", uid_of(checkpoint));
    }
    return cat(target, is_periodic(checkpoint) ? "&periodic=true" : "");
}

} // namespace kube32::api
