// The queue that all controllers share. It runs one pass in each turn of the loop.
#include "kube32/async/wait_for.hpp"
#include "kube32/base/time.hpp"
#include "kube32/controllers/controller.hpp"

#include <algorithm>

namespace kube32::controllers {

class Manager final : public api::Component {
  public:
    explicit Manager(api::Cluster &cluster) : cluster_(cluster), added_(cluster.loop) {
        cluster.tasks.spawn(run());
    }

    void add(Controller &controller, std::string_view key, uint64_t delay_ms) {
        Item &item = item_of(controller, key);
        if (!item.is_resting) {
            item.due_ms = std::min(item.due_ms, cluster_.loop.now_ms() + std::min(delay_ms, idle_ms));
            added_.set();
        }
    }

    // Without a key, all of the controller's.
    void drop(const Controller &controller, std::optional<std::string_view> key) {
        for (auto *link = &first_; *link != nullptr;) {
            if ((*link)->controller == &controller && (!key || (*link)->key == *key)) {
                unlink(*link);
            } else {
                link = &(*link)->next;
            }
        }
    }

  private:
    static constexpr uint32_t first_retry_ms = 100;
    static constexpr uint32_t longest_retry_ms = 30'000;
    static constexpr uint64_t idle_ms = uint64_t(1) << 48;

    struct Item {
        Controller *controller = nullptr;
        std::string key;
        uint64_t due_ms = UINT64_MAX;
        uint32_t retry_ms = 0;   // the delay after the last failure
        bool is_resting = false; // adding the key does not end that delay
        std::unique_ptr<Item> next;
    };

    static std::unique_ptr<Item> unlink(std::unique_ptr<Item> &link) {
        std::unique_ptr<Item> item = std::move(link);
        link = std::move(item->next);
        return item;
    }

    Item &item_of(Controller &controller, std::string_view key) {
        auto *link = &first_;
        while (*link != nullptr && ((*link)->controller != &controller || (*link)->key != key)) {
            link = &(*link)->next;
        }
        if (*link == nullptr) {
            *link = std::make_unique<Item>();
            (*link)->controller = &controller;
            (*link)->key = key;
        }
        return **link;
    }

    std::unique_ptr<Item> &earliest() {
        auto *found = &first_;
        for (auto *link = &first_; *link != nullptr; link = &(*link)->next) {
            found = (*link)->due_ms < (*found)->due_ms ? link : found;
        }
        return *found;
    }

    uint64_t wait_ms() {
        return first_ == nullptr ? idle_ms : time_between(cluster_.loop.now_ms(), earliest()->due_ms);
    }

    void pass() {
        const std::unique_ptr<Item> item = unlink(earliest());
        if (const api::Failure failure = item->controller->reconcile(item->key)) {
            Item &again = item_of(*item->controller, item->key);
            again.retry_ms = std::clamp(2 * item->retry_ms, first_retry_ms, longest_retry_ms);
            // Also if the pass queued its own key, which would otherwise repeat the failure without a pause.
            again.due_ms = cluster_.loop.now_ms() + again.retry_ms;
            again.is_resting = failure.code() == 429 || failure.code() >= 500;
        }
    }

    async::Task<void> run() {
        while (true) {
            added_.clear();
            if (const uint64_t ms = wait_ms(); ms > 0) {
                co_await wait_for(cluster_.loop, added_, ms);
                continue;
            }
            co_await cluster_.ready();
            if (wait_ms() == 0) {
                pass();
            }
            co_await cluster_.loop.turn_of_others();
        }
    }

    api::Cluster &cluster_;
    async::Signal added_;
    std::unique_ptr<Item> first_;
};

Controller::Controller(api::Cluster &in) : cluster(in) {
    if (cluster.manager == nullptr) {
        cluster.manager = &cluster.add<Manager>(cluster);
    }
}

Controller::~Controller() {
    cluster.unsubscribe(*this);
    cluster.manager->drop(*this, std::nullopt);
}

void Controller::changed(api::Kind, const Value &old, const Value &now) {
    add(api::key_of(now ? now : old));
}

void Controller::add(Arg key) {
    add_after(key, 0);
}

void Controller::add_after(Arg key, uint64_t ms) {
    cluster.manager->add(*this, key.text(), ms);
}

void Controller::add_all(api::Kind kind, std::string_view ns) {
    for (const Value &object : cluster.list(kind, ns)) {
        add(api::key_of(object));
    }
}

void Controller::drop(Arg key) {
    cluster.manager->drop(*this, key.text());
}

void Controller::watch(api::Kind kind) {
    cluster.subscribe(kind, *this);
    for (const Value &object : cluster.list(kind)) {
        changed(kind, Value::none(), object);
    }
}

} // namespace kube32::controllers
