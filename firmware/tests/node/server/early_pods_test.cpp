// Which pods a control plane takes from its store before its network.
#include "node/control_plane_early.hpp"

#include "../../testing.hpp"

#include "kube32/api/resources.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/value.hpp"

using namespace kube32;

namespace {

struct StoredHouse {
    Value device = make_json("{metadata:{name:'pump',namespace:'a',uid:'d',generation:2}}");
    Value driver =
        make_json("{metadata:{name:'pump-driver',namespace:'a',labels:{'pod-template-generation':'2'},"
                  "ownerReferences:[{kind:'Device',name:'pump',uid:'d',controller:true}]},"
                  "spec:{nodeName:'dk',containers:[{name:'driver'}]}}");
    Value summary = make_json("{metadata:{name:'all',namespace:'a',uid:'c'},data:{devices:'air,pump'}}");
    Value rules = make_json("{metadata:{name:'all',namespace:'a',finalizers:[$],"
                            "ownerReferences:[{kind:'ConfigMap',name:'all',uid:'c',controller:true}]},"
                            "spec:{nodeName:'dk',containers:[{name:'rules'}]}}",
                            names::finalizer_rules);

    std::vector<kubelet::EarlyPod> early() const {
        Store store;
        const auto put = [&store](api::Kind kind, const Value &object) {
            const std::string key = api::resource_of(kind).key("a", object.str("metadata.name"));
            CHECK(bool(store.put(key, object.dump())));
        };
        put(api::Kind::Device, device);
        put(api::Kind::ConfigMap, summary);
        put(api::Kind::Pod, driver);
        put(api::Kind::Pod, rules);
        return node::early_pods(store, "dk");
    }

    std::string early_names() const {
        std::string listed;
        for (const kubelet::EarlyPod &pod : early()) {
            listed += pod.object->name() + ";";
        }
        return listed;
    }
};

} // namespace

TEST_CASE("early pods: rules follow the drivers, and name what they wait for") {
    StoredHouse house;
    REQUIRE(house.early_names() == "pump-driver;all;");
    CHECK(house.early().back().drivers == std::vector<std::string>{"air-driver", "pump-driver"});
    CHECK(!house.early().back().needs_clock);
    house.summary.set_at("data.timezone", "Europe/Berlin");
    CHECK(house.early().back().needs_clock);
}

TEST_CASE("early pods: a driver is left out if its Device has changed, or if it may use the network") {
    using Edit = void (*)(StoredHouse &);
    const Edit edits[] = {
        [](StoredHouse &house) { house.device.set_at("metadata.generation", 3); },
        [](StoredHouse &house) { house.device.set_at("metadata.name", "another"); },
        [](StoredHouse &house) { house.device.set_at("metadata.uid", "recreated"); },
        [](StoredHouse &house) { house.device.set_at("metadata.deletionTimestamp", "2027-01-01T00:00:00Z"); },
        [](StoredHouse &house) { house.driver.set_at("metadata.deletionTimestamp", "2027-01-01T00:00:00Z"); },
        [](StoredHouse &house) { house.driver.set_at("spec.nodeName", "worker"); },
        [](StoredHouse &house) {
            house.driver.set_at("spec.containers",
                                make_json("[{securityContext:{capabilities:{add:['SERVICE_CALL']}}}]"));
        },
        [](StoredHouse &house) {
            house.driver.set_at("spec.containers", make_json("[{envFrom:[{secretRef:{name:'key'}}]}]"));
        },
    };
    for (const Edit edit : edits) {
        StoredHouse house;
        edit(house);
        CHECK(house.early_names() == "all;");
    }
}

TEST_CASE("early pods: deleted rules and other pods of a ConfigMap are left out") {
    StoredHouse deleted;
    deleted.summary.set_at("metadata.name", "another");
    CHECK(deleted.early_names() == "pump-driver;");
    StoredHouse program;
    program.rules.edit("metadata").erase("finalizers");
    CHECK(program.early_names() == "pump-driver;");
}
