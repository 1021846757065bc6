// How a built-in driver's run keeps its report, and how the pods that watch that report learn of a change.
#include "run.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// A driver's call that lasts this long may hang. Its watchers then find that out with a request.
constexpr uint32_t stall_ms = 100;

struct ReportReader final : wasm::Client {
    void head(uint32_t, const wasm::ResponseHeaders &) override {}
    int32_t body(Bytes piece) override {
        digest = digest_of_report(as_text(piece), digest);
        return int32_t(piece.size());
    }
    void end() override {}
    void answer(uint32_t, std::string_view) override {}

    uint64_t digest = 0;
};

} // namespace

// --- the driver

async::Task<Run::Progress> Run::request_report() {
    const wasm::Request request{"GET", "/", {}, {}};
    ReportReader reader;
    running_ = "k32_handle";
    Progress progress = pod_->handle(request, reader);
    progress = co_await finish(progress);
    report_.note_response(reader.digest);
    co_return progress;
}

// No call can hang in virtual time.
void Run::watch_for_stall(StallTimer &timer) {
    if (report_.is_kept() && !timer.waits() && platform::virtual_time() == nullptr) {
        loop_.at(loop_.now_ms() + stall_ms, timer);
    }
}

void Run::settle_report(Next call) {
    if (!settings_.is_built_in_driver) {
        return;
    }
    const bool may_change_silently = call == Next::tick && !has_hint_;
    if (may_change_silently) {
        report_.note_change();
    }
    if (const KeptReport::News news = report_.end_call(); news != KeptReport::News::none) {
        node_.announce_report(**settings_.object, news);
    }
    if (may_change_silently) {
        report_.drop();
    } else if (call == Next::tick && !stopping_) {
        report_.keep(serial_);
    }
}

void Run::drop_report() {
    if (report_.drop()) {
        node_.announce_report(**settings_.object, KeptReport::News::event);
    }
}

// --- the watcher

int32_t Run::report_serial(std::string_view device) {
    watches_reports_ = true;
    return node_.report_serial(**settings_.object, device);
}

void Run::hear_of_report(const std::string &topic, KeptReport::News news) {
    if (std::ranges::find(events_, topic, &Event::topic) != events_.end()) {
        return;
    }
    const bool has_event = news == KeptReport::News::event && holders_ == 0 && deliver({topic, {}});
    if (!has_event) {
        wake();
    }
}

} // namespace kube32::kubelet
