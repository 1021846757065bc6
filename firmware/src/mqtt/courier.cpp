#include "courier.hpp"

#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages_mqtt.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::mqtt {

void Courier::add(std::string_view target, size_t bytes, async::Task<void> work, bool is_retained) {
    auto lane = lanes_.begin();
    while (lane != lanes_.end() && lane->target != target) {
        ++lane;
    }
    const bool is_new = lane == lanes_.end();
    if (api::check_memory(bytes)) {
        return link_.warn("OutOfMemory", text::mqtt::no_memory);
    }
    if (is_new) {
        lane = lanes_.insert(lane, Lane{std::string(target)});
    } else if (lane->jobs.size() >= (is_retained ? contract::lane_retained : contract::lane_messages) ||
               lane->bytes + bytes > contract::lane_bytes) {
        return link_.warn("QueueFull", say(text::mqtt::lane_full, target));
    }
    lane->jobs.push_back({std::move(work), bytes, cluster_.loop.now_ms() + contract::deliver_ms});
    lane->bytes += bytes;
    if (is_new) {
        tasks_.spawn(drain(lane));
    }
}

void Courier::cancel() {
    tasks_.close();
    lanes_.clear();
    turns_.clear();
}

async::Task<void> Courier::drain(std::list<Lane>::iterator lane) {
    async::Loop &loop = cluster_.loop;
    co_await loop.turn_of_others(); // whoever adds work may be iterating over what it changes
    for (; !lane->jobs.empty(); lane->jobs.pop_front()) {
        Job &job = lane->jobs.front();
        const uint64_t now_ms = loop.now_ms();
        bool is_done = false;
        if (now_ms < job.until_ms) {
            is_done = co_await async::within(loop, job.until_ms - now_ms, std::move(job.work));
        }
        if (!is_done) {
            link_.warn("NotDelivered", say(text::mqtt::undelivered, lane->target));
        }
        lane->bytes -= job.bytes;
    }
    lanes_.erase(lane);
    if (lanes_.empty()) {
        turns_.clear();
    }
}

async::Turn &Courier::turn_of(std::string_view node) {
    for (NodeTurn &known : turns_) {
        if (known.node == node) {
            return known.turn;
        }
    }
    return turns_.emplace_back(cluster_.loop, node).turn;
}

async::Task<Courier::Reply> Courier::ask(std::string_view node, std::string_view path,
                                         std::optional<std::string_view> body) {
    const async::Turn::Taken turn = co_await turn_of(node).take();
    net::Client::Request request;
    request.method = body ? "POST" : "GET";
    request.target = path;
    request.type = body ? "application/json" : "";
    request.body = body.value_or("");
    request.is_sent_once = body.has_value();
    api::KubeletStream stream;
    stream.caller = api::Caller::pod;
    stream.answer_ms = contract::answer_ms;
    const api::Failure failure = co_await cluster_.kubelets->request(node, request, stream);
    Reply reply;
    if (failure) {
        reply.was_refused = failure.headers().has(names::header_not_delivered);
        co_return reply;
    }
    reply.status = stream.status();
    for (const auto name : {names::header_not_delivered, names::header_frozen, names::header_not_here}) {
        reply.was_refused = reply.was_refused || stream.head().headers.find(name);
    }
    const size_t limit = path.ends_with("/describe") ? contract::description_bytes : contract::report_bytes;
    reply.body = co_await stream.read_json(limit);
    co_return reply;
}

} // namespace kube32::mqtt
