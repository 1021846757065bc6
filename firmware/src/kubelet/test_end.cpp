// Only a driver can turn off a part on a bus, or knows the "off" level of a pin, which a gate without a
// resistor needs before the pin floats. The control plane may have ended with the runner, so the node sends
// those commands.
#include "test_end.hpp"

#include "kube32/client/off_commands.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/test_lease.hpp"

namespace kube32::kubelet {

namespace {

constexpr uint64_t test_end_grace_ms = 1000; // for k32_stop

// A GET, or a POST if there is a body. Returns the status, or 0 without a response.
async::Task<uint32_t> ask_driver(async::Loop &loop, const PodWorker &pod, std::string_view path,
                                 std::string_view body, client::ObjectPtr &response) {
    if (pod.run() == nullptr) {
        co_return 0;
    }
    const auto call = std::make_shared<Call>(loop);
    call->method = body.empty() ? "GET" : "POST";
    call->target.append("/").append(path);
    call->body_in = body;
    pod.run()->submit(call);
    std::string text;
    while (true) {
        if (text.size() <= 2 * api::devices::report_max_bytes &&
            memory::has_room_for(text, call->piece.size())) {
            text += call->piece;
        }
        call->piece.clear();
        if (call->ended) {
            break;
        }
        call->news.clear();
        co_await call->news.wait();
    }
    response = client::Object::read(std::move(text));
    co_return call->status;
}

// Repeats the commands until the driver has carried out all of them. `is_off` stays false for an output that
// has no such command.
async::Task<void> turn_outputs_off(async::Loop &loop, const PodWorker &pod, bool &is_off) {
    for (;; co_await loop.sleep(api::devices::removal_retry_ms)) {
        client::ObjectPtr description, report, result;
        const uint32_t described = co_await ask_driver(loop, pod, "describe", {}, description);
        co_await ask_driver(loop, pod, {}, {}, report);
        if (described == 404) {
            is_off = true;
            co_return;
        }
        if (described != 200 || description == nullptr || report == nullptr) {
            continue;
        }
        bool has_failed = false, has_problem = false;
        const auto commands = client::off_commands(description->whole(), report->whole());
        for (const client::OffCommand &command : commands) {
            has_problem = has_problem || !command.problem.empty();
            if (command.problem.empty()) {
                const uint32_t status = co_await ask_driver(loop, pod, command.path, command.body, result);
                has_failed = has_failed || status != 200;
            }
        }
        if (!has_failed) {
            is_off = !has_problem;
            co_return;
        }
    }
}

// All other pods stop at once, so that none turns an output on again.
async::Task<void> stop_after_test(Node &node, PodPtr pod) {
    const std::string image = (*(*pod->pod())["spec"]["containers"].begin())["image"].text();
    const bool is_built_in = image.starts_with(names::image_driver);
    const bool has_hardware = pod->is_driver() && pod->claim() != nullptr;
    if (has_hardware &&
        (!is_built_in || (pod->run() != nullptr && pod->claim()->allocation().outputs != 0))) {
        bool is_off = false;
        co_await async::within(node.loop, api::devices::report_timeout_ms,
                               turn_outputs_off(node.loop, *pod, is_off));
        if (!is_off && !is_built_in) { // the release of its pins ends a built-in output
            node.hardware->test_lease()->failed_drivers.append(" ").append(pod->name());
        }
    }
    pod->stop(test_end_grace_ms);
}

} // namespace

async::Task<void> stop_pods_after_test(Node &node, Registry &registry) {
    co_await node.hardware->test_lease()->ended.wait();
    const std::vector<PodPtr> pods = registry.all();
    async::Tasks stopping(node.loop);
    for (const PodPtr &pod : pods) {
        stopping.spawn(stop_after_test(node, pod));
    }
    for (const PodPtr &pod : pods) {
        co_await pod->stopped().wait();
    }
    co_await node.hardware->end_test();
}

} // namespace kube32::kubelet
