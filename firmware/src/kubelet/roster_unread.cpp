// Pods whose object does not fit in the node's memory. They can still be deleted, and they report the cause.
// A request that fails here is repeated when the watch retries the object.
#include "roster.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_links.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::kubelet {

namespace {

// A larger object may never fit, and must not cost the other pods a restart of the board.
constexpr size_t most_owed_bytes = 2 * memory::ordinary_text_bytes;

} // namespace

void Roster::unread(const client::ObjectPtr &summary, size_t bytes, bool is_retry) {
    const PodPtr pod = registry_.find(summary->namespace_(), summary->name());
    const bool is_adopted = pod != nullptr && pod->uid() == summary->uid();
    if (pod != nullptr && !is_adopted) {
        changed(summary, nullptr); // another pod has taken its name
    }
    if ((*summary)["metadata"]["deletionTimestamp"]) {
        if (is_adopted) {
            pod->begin_deletion(*summary);
        } else {
            tasks_.spawn(remove_unread(summary));
        }
    } else if (is_retry) {
        std::string message = words(text::links::object_too_large, unsigned((bytes + 512) / 1024));
        node_.events.tell(*summary, {}, events::Failed, message);
        const bool is_owed = bytes <= most_owed_bytes && (*summary)["status"]["phase"].is("Running");
        if (is_owed) {
            memory::node_shortage.note_failure(node_.loop.now_ms());
        }
        if (!is_adopted && (*summary)["status"]["phase"].is("Pending")) {
            tasks_.spawn(report_unread(summary, std::move(message)));
        }
    }
}

// The pod's first status removes this reason.
async::Task<void> Roster::report_unread(client::ObjectPtr summary, std::string message) {
    JsonText patch;
    patch.json.begin_object();
    patch.begin("metadata");
    patch.put("resourceVersion", (*summary)["metadata"]["resourceVersion"].text());
    patch.json.end_object();
    patch.begin("status");
    patch.put("reason", text::reasons::no_memory.text);
    patch.put("message", message);
    patch.json.end_object();
    patch.json.end_object();
    std::string path = client::path_of("v1", summary->namespace_(), "pods", summary->name()) + "/status";
    co_await node_.api.tell("PATCH", std::move(path), client::patch_type, patch.take());
}

async::Task<void> Roster::remove_unread(client::ObjectPtr summary) {
    platform::remove_folder(node_.folder + "/pods/" + summary->uid());
    co_await PodWorker::request_removal(node_.api, *summary);
}

} // namespace kube32::kubelet
