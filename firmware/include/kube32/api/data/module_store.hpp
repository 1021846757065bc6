// Stores modules as files named by their digest. A file is durable before its upload is answered, and is kept
// while a Module, a pod or a workload refers to it.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::net {
class BodySource;
}

namespace kube32::api {

// Whether the text is a SHA-256 in lower-case hexadecimal digits.
bool is_module_digest(std::string_view text);

class ModuleStore final : public Component, private Subscriber {
  public:
    ModuleStore(Cluster &cluster, std::string directory);
    ~ModuleStore() override;

    // The digest of a Module's newest data; "" if it has none.
    std::string digest_of(std::string_view name) const;
    bool has(std::string_view digest) const;
    // The oldest release that has a stored module's imports; "" if every node in the version window has them.
    std::string min_release(std::string_view digest);
    // Empty if there is no such file.
    platform::KeptFile open(std::string_view digest) const;

    // Stores modules, and protects them from deletion for as long as it exists.
    class Hold {
      public:
        // `name` stands for the modules in messages.
        Hold(ModuleStore &store, std::string_view name);
        ~Hold();
        Hold(const Hold &) = delete;
        Hold &operator=(const Hold &) = delete;

        // False if the module is not stored.
        bool add(std::string_view digest);
        void add_all();
        const Value &digests() const { return digests_; }
        // `status` receives sha256, sizeBytes, podKind and exports. 400, 413, 422, 500, 503 or 507.
        Failure keep(Bytes module, Value &status);
        // `source` yields a part of the call's body. `expected_bytes` is an estimate.
        async::Task<Failure> keep(const Call &call, net::BodySource &source, size_t expected_bytes,
                                  Value &status);
        bool is_empty() const { return !digests_; }

      private:
        Failure refusal(const Error &error) const;

        ModuleStore &store_;
        const std::string_view name_;
        Value digests_;
    };

  private:
    class Upload;
    using Component::changed;
    void changed(const Change &change) override;
    async::Task<void> maintain();
    void note_missing();
    void migrate();
    bool rename_annotations(Value &pod);
    void collect();
    size_t make_space(size_t bytes);
    std::string path_of(std::string_view digest) const;

    Cluster &cluster_;
    const std::string directory_;
    async::Signal due_;
    Value held_;         // digests, once for each hold
    Value outliving_;    // digests that came with deleted objects, the oldest first
    Value min_releases_; // by digest, where it is known
};

} // namespace kube32::api
