// Errors as Kubernetes Status objects. Clients depend on the wording, so it is kube-apiserver's.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api {

struct Resource;

// Why a request or a write failed. Like Error, it is true if something failed, and move-only.
class [[nodiscard]] Failure {
  public:
    Failure() = default;
    // The reason follows from the code.
    Failure(uint32_t code, Arg message);
    Failure(Failure &&other) noexcept : data_(std::exchange(other.data_, nullptr)) {}
    Failure &operator=(Failure &&other) noexcept {
        std::swap(data_, other.data_);
        return *this;
    }
    ~Failure();

    explicit operator bool() const { return data_ != nullptr; }
    uint32_t code() const; // 0 if nothing failed
    std::string_view message() const;
    std::string_view reason() const;
    const Value &headers() const;
    // The Status object.
    Value status() const;

    // Failure(409, message).with_reason("AlreadyExists")
    Failure with_reason(Arg reason) &&;
    Failure with_details(Value details) &&;
    // Adds one of text::causes to the details.
    Failure with_cause(Arg reason) &&;
    Failure with_header(Arg name, Arg value) &&;
    // No failure if it has this code: K32_TRY(cluster.remove(pod).unless(404)).
    Failure unless(uint32_t code) &&;

  private:
    struct Data;
    Data *data_ = nullptr;
};

// Returns the failure of a call from a function that returns Failure or Answer.
#define K32_TRY(...)                                                                                         \
    do {                                                                                                     \
        if (::kube32::api::Failure failure_ = (__VA_ARGS__)) {                                               \
            return failure_;                                                                                 \
        }                                                                                                    \
    } while (false)
// The same in a coroutine.
#define K32_CO_TRY(...)                                                                                      \
    do {                                                                                                     \
        ::kube32::api::Failure failure_ = (__VA_ARGS__);                                                     \
        if (failure_) {                                                                                      \
            co_return std::move(failure_);                                                                   \
        }                                                                                                    \
    } while (false)

// One validation error. `type` is FieldValueInvalid, FieldValueRequired and so on.
Value cause(Arg field, Arg type, Arg message);
// The Status of a success, as DELETE and binding send it.
Value success(const Value &details = Value::none());
// "pods" or "checkpoints.kube32.io".
std::string qualified(const Resource &resource);
Value object_details(const Resource &resource, Arg name);

Failure bad_request(Arg message);
Failure unauthorized();
Failure forbidden_because(const Resource &resource, Arg name, Arg why);
Failure forbidden_because(const char *plural, Arg name, Arg why);
Failure not_found(const Resource &resource, Arg name);
Failure not_found(const char *plural, Arg name);
Failure no_such_path();
Failure method_not_allowed();
Failure not_acceptable();
Failure already_exists(const Resource &resource, Arg name);
// The default for `why` is that the object has been modified.
Failure conflict(const Resource &resource, Arg name, Arg why = "");
Failure too_large(uint64_t limit);
Failure unsupported_media(Arg message = "");
// `causes` is an array of cause(), or a single one.
Failure invalid(const Resource &resource, Arg name, const Value &causes);
Failure invalid(const char *kind, Arg name, const Value &causes);
Failure unprocessable(Arg message);
Failure too_many_requests(Arg message, uint32_t retry_after_s = 1);
Failure storage_full(Arg message);
Failure internal(Arg message);
Failure unavailable(Arg message, uint32_t retry_after_s = 0);
Failure timeout(Arg message);
// 503 with Retry-After.
Failure out_of_memory();
// out_of_memory() unless `bytes` can be allocated. Call it before building anything larger than an object.
Failure check_memory(size_t bytes);
// Converts by kind: memory 503, full StorageFull, argument 400, refused 422, conflict 409, others 500.
Failure failure_of(const Error &error);

} // namespace kube32::api
