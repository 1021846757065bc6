// The status that a pod's worker sends.
#include "src/kubelet/status.hpp"

#include "../testing.hpp"

TEST_CASE("a status that is sent again before the watch shows it keeps its transition times") {
    using namespace kube32;
    const auto pod = client::Object::read(
        R"({"metadata":{"name":"a","uid":"1"},"spec":{"restartPolicy":"Never"},"status":{"phase":"Pending"}})");
    kubelet::Record container;
    container.container = "main";
    container.run("2026-01-01T00:00:00Z");
    kubelet::PodRecord record;
    record.containers = {&container};
    const auto ready_since = [&] {
        const auto patch = client::Object::read(kubelet::status_patch(*pod, record, "127.0.0.1", false));
        for (const JsonView condition : (*patch)["status"]["conditions"]) {
            if (condition["type"].is("Ready")) {
                return condition["lastTransitionTime"].text();
            }
        }
        return std::string();
    };
    ready_since();
    for (kubelet::Transition &sent : record.transitions) { // as if that was long ago
        CHECK(sent.unix_s != 0);
        sent.unix_s = 1767225600;
    }
    CHECK(ready_since() == "2026-01-01T00:00:00Z");
    container.is_unready = true;
    CHECK(ready_since() != "2026-01-01T00:00:00Z");
}

TEST_CASE("an init container that is being created waits as PodInitializing, which needs no repair") {
    using namespace kube32;
    const auto pod = client::Object::read(R"({"metadata":{"name":"a","uid":"1"},"spec":{},"status":{}})");
    kubelet::Record init, container;
    init.container = "first";
    init.is_init = true;
    kubelet::PodRecord record;
    record.init_containers = {&init};
    record.containers = {&container};
    CHECK(kubelet::is_reported(*pod, record, "127.0.0.1"));
    for (const auto &[waits, shown] : {std::pair("", "PodInitializing"),
                                       {"ContainerCreating", "PodInitializing"},
                                       {"CrashLoopBackOff", "CrashLoopBackOff"}}) {
        init.wait(waits);
        const auto patch = client::Object::read(kubelet::status_patch(*pod, record, "127.0.0.1", false));
        const JsonView entry = *(*patch)["status"]["initContainerStatuses"].begin();
        CHECK(entry["state"]["waiting"]["reason"].text() == shown);
        CHECK(kubelet::is_reported(*patch, record, "127.0.0.1"));
    }
}

TEST_CASE("a pod's status names the cause that keeps its container from starting") {
    using namespace kube32;
    const auto pod = client::Object::read(R"({"metadata":{"name":"a","uid":"1"},"spec":{},"status":{}})");
    kubelet::Record container;
    kubelet::PodRecord record;
    record.containers = {&container};
    record.has_volumes = true;
    const auto shown = [&] {
        const auto patch = client::Object::read(kubelet::status_patch(*pod, record, "127.0.0.1", false));
        const JsonView condition = *(*patch)["status"]["conditions"].begin();
        CHECK(condition["type"].is("PodReadyToStartContainers"));
        return condition["status"].text() + " " + condition["reason"].text();
    };
    for (const auto &[cause, reason] : {std::pair(ErrorCause::memory_limit, "MemoryLimitExceeded"),
                                        {ErrorCause::node_limit, "NodeLimitExceeded"},
                                        {ErrorCause::restore_trapped, "RestoreTrapped"},
                                        {ErrorCause::invalid_snapshot, "InvalidSnapshot"},
                                        {ErrorCause::input_missing, "InputMissing"}}) {
        container.cause = cause;
        CHECK(shown() == std::string("False ") + reason);
    }
    container.run("2026-01-01T00:00:00Z");
    CHECK(shown() == "True ");
}

TEST_CASE("a pod's status shows its engine, and not that of an earlier boot") {
    using namespace kube32;
    const auto pod = client::Object::read(R"({"metadata":{"name":"a","uid":"1"},"spec":{},
        "status":{"conditions":[{"type":"kube32.io/NativeCode","status":"True"}]}})");
    kubelet::Record container;
    kubelet::PodRecord record;
    record.containers = {&container};
    const auto shown = [&] {
        const auto patch = client::Object::read(kubelet::status_patch(*pod, record, "127.0.0.1", false));
        std::string found;
        for (const JsonView condition : (*patch)["status"]["conditions"]) {
            if (condition["type"].is("kube32.io/NativeCode")) {
                found += condition["status"].text() + " " + condition["reason"].text();
            }
        }
        return found;
    };
    CHECK(shown().empty());
    record.engine =
        std::make_unique<kubelet::EngineRecord>(kubelet::EngineRecord{false, "NoFlash", "why", {}});
    CHECK(shown() == "False NoFlash");
    record.is_failed = true;
    CHECK(shown().empty());
}
