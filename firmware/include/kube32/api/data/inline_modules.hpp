// Extracts the modules that pods and pod templates carry in base64 (kube32.io/wasm-base64).
//
// The bytes go to the ModuleStore, and "sha256:<digest>" takes their place. kubectl sends each module a
// second time inside last-applied-configuration; both copies are extracted.
// A wrapped Python program is stored in the same way. Its prefix identifies it, in whichever field it stands.
#pragma once

#include "kube32/api/data/module_store.hpp"

namespace kube32::api {

// The modules of one request. Destroy it once the object is stored or refused.
class InlineModules {
  public:
    explicit InlineModules(ModuleStore &modules);

    static bool is_carrier(Kind kind) {
        return kind == Kind::Pod || kind == Kind::Deployment || kind == Kind::DaemonSet ||
               kind == Kind::Job || kind == Kind::Device;
    }

    // Reads a body, streaming the long modules of JSON to flash. api_body_bytes limits the rest.
    async::Task<Failure> read_body(Call &call);
    // Extracts the other modules from the decoded object or patch. Call it after read_body().
    Failure take(Value &value);
    // Whether the request had modules.
    bool held() const { return !hold_.is_empty(); }

  private:
    Failure take_from(Value &value, bool is_quoted);
    Failure take_quoted(Value &written);
    Failure replace(Value &written, bool is_program);

    ModuleStore::Hold hold_;
    bool has_any_ = false;
};

} // namespace kube32::api
