// Writes modules to flash as they arrive.
#include "kube32/api/data/module_store.hpp"

#include "module_info.hpp"

#include "kube32/api/call.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

namespace {

constexpr size_t upload_piece_bytes = 1024;

Error modules_full() {
    return Error(ErrorKind::full, say(text::workloads::modules_full, uint64_t(limits::cluster_module_bytes)));
}

} // namespace

// Writes nothing while the bytes equal the beginning of a stored file. kubectl sends an inline module twice
// in each request, and the partition need not have space for two copies.
class ModuleStore::Upload {
  public:
    Upload(ModuleStore &store, size_t expected_bytes) : store_(store), expected_bytes_(expected_bytes) {}

    // Accepts the next piece, or the end if it is empty. Call write_next() while is_behind().
    void accept(Bytes piece) {
        hash_.update(piece);
        if (!file_ && find_twin(piece)) {
            size += piece.size();
            return;
        }
        if (!file_) {
            most_bytes_ = store_.make_space(expected_bytes_);
            file_.emplace(cat(store_.directory_, ".part-", new_uid()), expected_bytes_);
            backlog_ = twin_.content().first(size);
        }
        piece_ = piece;
        size += piece.size();
    }

    bool is_behind() const { return !backlog_.empty() || !piece_.empty(); }

    Error write_next() {
        Bytes &from = backlog_.empty() ? piece_ : backlog_;
        const Bytes part = from.first(std::min(from.size(), upload_piece_bytes));
        from = from.subspan(part.size());
        if (size > most_bytes_) {
            return modules_full();
        }
        Error error = file_->write(part);
        // The free flash may end before the limit is reached, but the limit is what the user can act on.
        const bool is_over_limit = error.kind() == ErrorKind::full && expected_bytes_ > most_bytes_;
        return is_over_limit ? modules_full() : std::move(error);
    }

    Error finish(Value &status) {
        const std::string digest = hex(hash_.finish().value_or(Digest{}));
        const std::string path = store_.path_of(digest);
        // The twin may have been deleted meanwhile.
        Error error = file_                ? file_->keep(path)
                      : store_.has(digest) ? Error()
                                           : platform::keep_file(path, twin_.content());
        if (!error) {
            error = inspect_module(store_.open(digest).content(), status);
        }
        if (!error && !status.is("sha256", digest)) {
            error = Error::of(ErrorKind::io, text::workloads::module_differs);
        }
        if (error) {
            store_.collect();
        }
        return error;
    }

    size_t size = 0;

  private:
    bool continues(Bytes content, Bytes piece) const {
        return piece.empty()
                   ? size != 0 && content.size() == size
                   : content.size() > size && as_text(content.subspan(size)).starts_with(as_text(piece));
    }

    bool find_twin(Bytes piece) {
        if (continues(twin_.content(), piece)) {
            return true;
        }
        for (const platform::FolderEntry &entry : platform::folder_entries(store_.directory_)) {
            platform::KeptFile other = store_.open(before_first(entry.name, '.'));
            if (continues(other.content(), piece) &&
                as_text(other.content()).starts_with(as_text(twin_.content().first(size)))) {
                twin_ = std::move(other);
                return true;
            }
        }
        return false;
    }

    ModuleStore &store_;
    const size_t expected_bytes_;
    size_t most_bytes_ = 0;
    Sha256 hash_;
    platform::KeptFile twin_;
    std::optional<platform::NewFile> file_;
    Bytes backlog_; // of the twin
    Bytes piece_;
};

ModuleStore::Hold::Hold(ModuleStore &store, std::string_view name) : store_(store), name_(name) {}

ModuleStore::Hold::~Hold() {
    for (const Value &digest : digests_) {
        for (const Value &held : store_.held_) {
            if (held == digest) {
                store_.held_.erase_member(held);
                break;
            }
        }
        store_.due_.set();
    }
}

bool ModuleStore::Hold::add(std::string_view digest) {
    if (!store_.has(digest)) {
        return false;
    }
    digests_.push(digest);
    store_.held_.push(digest);
    return true;
}

Failure ModuleStore::Hold::refusal(const Error &error) const {
    switch (error.kind()) {
    case ErrorKind::none:
        return {};
    case ErrorKind::memory:
        return out_of_memory();
    case ErrorKind::refused:
        return unprocessable(say(text::module_refusals::prefix, error.text()));
    case ErrorKind::full:
        return Failure(507, say(text::answers::module_no_room, name_, error.text()))
            .with_reason("InsufficientStorage");
    default:
        return internal(say(text::answers::module_not_stored, name_, error.text()));
    }
}

Failure ModuleStore::Hold::keep(Bytes module, Value &status) {
    K32_TRY(refusal(inspect_module(module, status)));
    const std::string_view digest = status.str("sha256");
    if (!add(digest)) {
        K32_TRY(refusal(store_.make_space(module.size()) < module.size()
                            ? modules_full()
                            : platform::keep_file(store_.path_of(digest), module)));
        add(digest);
    }
    return {};
}

async::Task<Failure> ModuleStore::Hold::keep(const Call &call, net::BodySource &source, size_t expected_bytes,
                                             Value &status) {
    Upload upload(store_, expected_bytes);
    uint8_t piece[upload_piece_bytes];
    for (int32_t got = 1; got != 0;) {
        got = co_await source.read(piece);
        if (got < 0) {
            co_return call.incomplete_body();
        }
        upload.accept(Bytes(piece, size_t(got)));
        if (upload.size > limits::module_bytes) {
            co_return Failure(
                413, say(text::module_refusals::too_large, upload.size, uint64_t(limits::module_bytes)));
        }
        while (upload.is_behind()) {
            K32_CO_TRY(refusal(upload.write_next()));
            co_await store_.cluster_.loop.fair_turn();
        }
    }
    co_await store_.cluster_.ready();
    K32_CO_TRY(refusal(upload.finish(status)));
    add(status.str("sha256"));
    co_return Failure();
}

} // namespace kube32::api
