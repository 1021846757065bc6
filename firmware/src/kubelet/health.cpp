// Probes and hooks, by requests to the container itself.
#include "health.hpp"

#include "words.hpp"

#include "kube32/base/time.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_protections.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/head.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr int64_t http_port = 80;

std::string word(uint8_t kind, bool is_title) {
    constexpr std::string_view titles[] = {"Startup", "Liveness", "Readiness"};
    constexpr std::string_view names[] = {"startup", "liveness", "readiness"};
    return std::string(is_title ? titles[kind] : names[kind]);
}

uint64_t seconds(JsonView probe, std::string_view name, int64_t otherwise) {
    const int64_t found = probe[name].number(otherwise);
    return uint64_t(std::max<int64_t>(found == 0 ? otherwise : found, 0)) * 1000;
}

int64_t threshold(JsonView probe, std::string_view name, int64_t otherwise) {
    const int64_t found = probe[name].number(otherwise);
    return std::max<int64_t>(found == 0 ? otherwise : found, 1);
}

// A port's number, which may be given by the name of a container port; 0 if it is unknown.
int64_t port_of(JsonView container, JsonView port) {
    if (!port) {
        return http_port;
    }
    for (const JsonView row : container["ports"]) {
        if (row["name"].is(port.text())) {
            return row["containerPort"].number();
        }
    }
    return std::strtoll(port.text().c_str(), nullptr, 10);
}

// The request of an httpGet action.
void write_request(JsonView wanted, const std::string &ip, int64_t port, Call &call) {
    std::string host = wanted["host"].text(ip);
    if (port != http_port) {
        host += ':';
        Field(static_cast<long long>(port)).append_to(host);
    }
    call.method = "GET";
    const std::string target = wanted["path"].text("/");
    call.target = target.substr(0, 1) == "/" ? target : "/" + target;
    for (size_t at = 0; (at = call.target.find(' ', at)) != std::string::npos;) {
        call.target.replace(at, 1, "%20");
    }
    call.headers = {{"Host", host}, {"User-Agent", std::string(names::agent_probe)}, {"Accept", "*/*"}};
    for (const JsonView row : wanted["httpHeaders"]) {
        const std::string name = row["name"].text();
        const auto same = [&name](const auto &header) { return net::same_name(header.first, name); };
        call.headers.erase(std::remove_if(call.headers.begin(), call.headers.end(), same),
                           call.headers.end());
        call.headers.emplace_back(name, row["value"].text());
    }
}

void copy_members(JsonText &into, const char *name, JsonView from,
                  std::initializer_list<const char *> members) {
    into.begin(name);
    for (const char *member : members) {
        if (from[member]) {
            into.json.name(member);
            into.put_value(from[member]);
        }
    }
    into.json.end_object();
}

// What probes and hooks read, so that they keep no old version of the Pod. nullptr if memory is short.
client::ObjectPtr probe_settings(const client::Object &pod, JsonView container) {
    JsonText text(JsonText::checked);
    text.json.begin_object();
    copy_members(text, "spec", pod["spec"], {"restartPolicy", "terminationGracePeriodSeconds"});
    copy_members(text, "container", container,
                 {"ports", "lifecycle", "startupProbe", "livenessProbe", "readinessProbe"});
    text.json.end_object();
    return client::Object::read(text.take(), client::Object::Owner::pod);
}

// Takes an answer without looking at it.
async::Task<void> take(CallPtr call) {
    while (!call->ended) {
        call->piece.clear();
        call->news.clear();
        co_await call->news.wait();
    }
}

} // namespace

void Health::begin(client::ObjectPtr pod, JsonView container, Run &run, bool restored) {
    pod_ = std::move(pod);
    container_ = container;
    run_ = &run;
    is_restored_ = restored;
    begun_ms_ = loop_.now_ms();
    record_.is_starting = container["startupProbe"] && !restored;
    record_.is_unready = bool(container["readinessProbe"]);
    if (!container["lifecycle"] && !container["startupProbe"] && !container["livenessProbe"] &&
        !container["readinessProbe"]) {
        container_ = JsonView(); // nothing is to be looked up: the pod's object may go
        pod_.reset();
    } else if (client::ObjectPtr settings = probe_settings(*pod_, container)) {
        pod_ = std::move(settings);
        container_ = (*pod_)["container"];
    }
}

void Health::go_on() {
    const JsonView hook = container_["lifecycle"]["postStart"];
    if (hook && !is_restored_) {
        tasks_.spawn(after_start(hook));
    }
    if (container_["startupProbe"] || container_["livenessProbe"] || container_["readinessProbe"]) {
        tasks_.spawn(watch());
    }
}

void Health::stop() {
    rest();
    record_.is_starting = record_.is_unready = false;
    run_ = nullptr;
    container_ = JsonView();
    pod_.reset();
}

// --- probes

async::Task<void> Health::watch() {
    const JsonView startup = container_["startupProbe"];
    if (startup && !is_restored_) {
        const bool started = co_await starts(startup);
        if (!started) {
            give_up(Kind::startup);
            co_return;
        }
        record_.is_starting = false;
        patient_.health_changed();
    }
    if (container_["livenessProbe"]) {
        tasks_.spawn(stays_alive(container_["livenessProbe"]));
    }
    if (container_["readinessProbe"]) {
        tasks_.spawn(tells_readiness(container_["readinessProbe"]));
    }
}

async::Task<bool> Health::starts(JsonView probe) {
    for (int64_t failures = 0; failures < threshold(probe, "failureThreshold", 3); failures++) {
        const bool good = co_await next(Kind::startup, probe, failures == 0);
        if (good) {
            co_return true;
        }
    }
    co_return false;
}

async::Task<void> Health::stays_alive(JsonView probe) {
    bool is_first = true;
    for (int64_t failures = 0; failures < threshold(probe, "failureThreshold", 3);) {
        const bool good = co_await next(Kind::liveness, probe, is_first);
        failures = good ? 0 : failures + 1;
        is_first = false;
    }
    give_up(Kind::liveness);
}

async::Task<void> Health::tells_readiness(JsonView probe) {
    int64_t successes = 0;
    int64_t failures = 0;
    for (bool is_first = true;; is_first = false) {
        const bool good = co_await next(Kind::readiness, probe, is_first);
        successes = good ? successes + 1 : 0;
        failures = good ? 0 : failures + 1;
        const bool changes = record_.is_unready ? successes >= threshold(probe, "successThreshold", 1)
                                                : failures >= threshold(probe, "failureThreshold", 3);
        if (changes) {
            record_.is_unready = !record_.is_unready;
            patient_.health_changed();
        }
    }
}

// Whether the next probe passes. One that could not be made does not count.
async::Task<bool> Health::next(Kind kind, JsonView probe, bool is_first) {
    const uint64_t period_ms = std::max<uint64_t>(seconds(probe, "periodSeconds", 10), 1000);
    const uint64_t delay_ms = is_restored_ ? 0 : seconds(probe, "initialDelaySeconds", 0);
    const uint64_t first_ms = begun_ms_ + delay_ms;
    if (!is_first) {
        co_await loop_.sleep(uint32_t(period_ms));
    } else if (first_ms > loop_.now_ms()) {
        co_await loop_.sleep(uint32_t(time_between(loop_.now_ms(), first_ms)));
    }
    while (true) {
        const Outcome outcome = co_await probe_once(probe);
        if (outcome.kind == Outcome::Kind::good) {
            co_return true;
        }
        if (outcome.kind == Outcome::Kind::wrong) {
            patient_.unhealthy(words(text::probes::errored, word(uint8_t(kind), true), outcome.why));
        } else if (outcome.kind == Outcome::Kind::bad) {
            patient_.unhealthy(words(text::probes::unhealthy, word(uint8_t(kind), true), outcome.why));
            co_return false;
        }
        co_await loop_.sleep(uint32_t(period_ms));
    }
}

async::Task<Health::Outcome> Health::probe_once(JsonView probe) {
    if (run_->has_ended() || run_->is_frozen()) {
        co_return Outcome();
    }
    const JsonView connects = probe["tcpSocket"];
    const JsonView wanted = connects ? connects : probe["httpGet"];
    if (!wanted) {
        co_return Outcome{Outcome::Kind::wrong, std::string(text::protections::probe.text)};
    }
    if (port_of(container_, wanted["port"]) == 0) {
        co_return Outcome{Outcome::Kind::wrong, words(text::probes::port, wanted["port"].text())};
    }
    if (connects) { // a pod has no ports of its own: it takes connections when it takes requests
        const Refused why = run_->check();
        co_return why == Refused::no || why == Refused::busy ? Outcome{Outcome::Kind::good}
        : why == Refused::no_handler ? Outcome{Outcome::Kind::bad, std::string(text::probes::no_handler.text)}
                                     : Outcome();
    }
    const uint64_t timeout_ms = seconds(probe, "timeoutSeconds", 1);
    Outcome outcome = co_await ask(wanted, container_, *run_, timeout_ms, false);
    co_return outcome;
}

async::Task<Health::Outcome> Health::ask(JsonView wanted, JsonView container, Run &run, uint64_t timeout_ms,
                                         bool is_hook) {
    struct Leaver { // also when this task is dropped
        Call &call;
        ~Leaver() { call.abandon(); }
    };
    auto call = std::make_shared<Call>(loop_);
    const Leaver leaver{*call};
    write_request(wanted, ip_, port_of(container, wanted["port"]), *call);
    run.submit(call);
    const bool answered = co_await async::within(loop_, timeout_ms, take(call));
    if (!answered) {
        const std::string path = call->target.substr(0, call->target.find('?'));
        co_return run.is_frozen()
            ? Outcome()
            : Outcome{Outcome::Kind::bad, words(text::probes::timeout, call->headers[0].second, path)};
    }
    switch (call->refused) {
    case Refused::no:
        break;
    case Refused::busy:
        co_return Outcome{Outcome::Kind::bad, std::string(text::probes::busy.text)};
    case Refused::no_handler:
        co_return Outcome{Outcome::Kind::bad, std::string(text::probes::no_handler.text)};
    case Refused::call_failed:
        co_return Outcome{Outcome::Kind::bad, call->cause};
    default:
        co_return Outcome();
    }
    co_return call->status >= 200 && call->status < 400
        ? Outcome{Outcome::Kind::good}
        : Outcome{Outcome::Kind::bad,
                  words(is_hook ? text::probes::hook_status : text::probes::status, call->status)};
}

void Health::give_up(Kind kind) {
    const JsonView spec = (*pod_)["spec"];
    const std::string name = word(uint8_t(kind), false);
    const JsonView probe = container_[name + "Probe"];
    const bool is_last = spec["restartPolicy"].is("Never");
    const auto &told = is_last ? text::probes::killing_last : text::probes::killing;
    const int64_t grace_s =
        probe["terminationGracePeriodSeconds"].number(spec["terminationGracePeriodSeconds"].number());
    patient_.end_for_health(words(told, record_.container, name), std::string(text::statuses::unhealthy.text),
                            uint64_t(grace_s) * 1000);
}

// --- hooks

async::Task<std::string> Health::run_hook(JsonView hook, JsonView container, Run &run) {
    if (const JsonView pause = hook["sleep"]) {
        co_await loop_.sleep(
            uint32_t(std::clamp<int64_t>(pause["seconds"].number(), 0, UINT32_MAX / 1000) * 1000));
        co_return std::string();
    }
    const JsonView wanted = hook["httpGet"];
    if (!wanted) {
        co_return std::string();
    }
    if (port_of(container, wanted["port"]) == 0) {
        co_return words(text::probes::port, wanted["port"].text());
    }
    const Outcome outcome = co_await ask(wanted, container, run, limits::pod_call_timeout_ms, true);
    co_return outcome.kind == Outcome::Kind::good ? std::string()
    : outcome.kind == Outcome::Kind::unknown      ? std::string(text::probes::not_running.text)
                                                  : outcome.why;
}

async::Task<void> Health::after_start(JsonView hook) {
    const std::string failed = co_await run_hook(hook, container_, *run_);
    if (!failed.empty() && !run_->has_ended()) {
        patient_.hook_failed(failed);
        patient_.end_for_health(std::string(), std::string(text::statuses::hook_failed.text), 0);
    }
}

// `pod` is what `container` lies in.
async::Task<std::string> Health::before_stop([[maybe_unused]] client::ObjectPtr pod, JsonView container,
                                             Run &run) {
    const JsonView hook = container["lifecycle"]["preStop"];
    if (!hook || run.is_frozen() || run.has_ended() || !run.has_begun()) {
        co_return std::string();
    }
    const std::string failed = co_await run_hook(hook, container, run);
    co_return failed;
}

} // namespace kube32::kubelet
