// A node's own storage: a microSD card, or a flash partition in its place.
//
// Callers hold no file open, so the card can be removed and inserted at any time, and FAT never has one file
// open twice. Paths are relative to the card's root. Negative results are errors of the pod ABI.
#pragma once

#include "kube32/async/tasks.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/hardware/slow_calls.hpp"
#include "kube32/wasm/files.hpp"

#include <cstdio>
#include <string>
#include <vector>

namespace kube32::hardware {

// The platform's part: it puts the card's files below a directory of the C library. These calls block.
class CardSlot {
  public:
    enum class State : uint8_t { empty, unreadable, mounted };

    virtual const char *root() const = 0;
    // Never formats the card.
    virtual State mount() = 0;
    virtual void unmount() = 0;
    virtual bool responds() = 0;
    // False if it fails.
    virtual bool measure(wasm::VolumeSpace &into) const = 0;
    // False if `measure` would first have to count the free clusters, which takes seconds.
    virtual bool knows_space() const { return true; }
    // As in the C library.
    virtual int rename(const char *from, const char *to) { return std::rename(from, to); }
    // For a card that is not FAT: spells an absolute path as FAT would find it. False if FAT refuses a name.
    virtual bool apply_fat_names(std::string &) const { return true; }

  protected:
    ~CardSlot() = default;
};

// A SlotCard or a FlashCard.
class Card {
  public:
    // The most that one read or write moves.
    static constexpr size_t piece_bytes = 4096;
    static constexpr uint32_t at_end = UINT32_MAX;
    static constexpr std::string_view upload_path = "kube32/~upload";

    // Flash is small and wears, so the node stores nothing of its own there.
    virtual bool is_flash() const = 0;
    virtual bool is_mounted() const = 0;

    // A file's size; K32_ERR_ISDIR for a directory.
    virtual async::Task<int32_t> size(std::string_view path) = 0;
    // `into` gets up to `most` bytes; returns how many.
    virtual async::Task<int32_t> read(std::string_view path, uint32_t at, size_t most, std::string &into) = 0;
    // Writes into an existing file and returns the position after the data. A gap is filled with zeros.
    virtual async::Task<int32_t> write(std::string_view path, uint32_t at, Bytes data,
                                       bool is_durable = true) = 0;
    // Creates or empties a file. Until `sync` or `close`, this is a rewrite of what the file had.
    virtual async::Task<int32_t> create(std::string_view path) = 0;
    // Makes what `create` and `write` did to a file durable, unless the last write of a rewrite found no
    // space. On a microSD card, `is_durable` has done that already.
    virtual int32_t sync(std::string_view path) = 0;
    // As `sync`, but it undoes such a failed rewrite.
    virtual int32_t close(std::string_view path) = 0;
    // With its parents.
    virtual async::Task<int32_t> make_directory(std::string_view path) = 0;
    // A file or an empty directory; K32_ERR_EXIST for another directory.
    virtual async::Task<int32_t> remove(std::string_view path) = 0;
    async::Task<int32_t> remove_all(std::string path);
    // K32_ERR_NAMETOOLONG if a path in this directory, or below it, has more than `most_bytes`.
    async::Task<int32_t> check_paths(std::string path, size_t most_bytes);
    // Replaces a file or an empty directory at `to`, which must be of the same kind. K32_ERR_EXIST for
    // another directory.
    virtual async::Task<int32_t> rename(std::string_view from, std::string_view to) = 0;
    // `into` gets the first names after `after` that fit into `most` bytes, sorted, one in each line. Those
    // of directories end with `mark`. A NUL stands for a line break in a name. Returns the number of bytes.
    virtual async::Task<int32_t> list(std::string_view path, std::string_view after, char mark, size_t most,
                                      std::string &into) = 0;
    virtual async::Task<int32_t> space(wasm::VolumeSpace &into) = 0;
    // False while `space` would keep the other slow calls waiting for seconds.
    virtual bool knows_space() const { return true; }

    // Uploads share the temporary file `upload_path`.
    async::Turn upload;

  protected:
    explicit Card(async::Loop &loop) : upload(loop) {}
    ~Card() = default;
};

class CardJob;

// A microSD card. Every operation runs on the task for slow calls.
class SlotCard final : public Card {
  public:
    // Blocks while it mounts a card that is inserted.
    SlotCard(async::Loop &loop, SlowCalls &slow, CardSlot &slot);

    bool is_flash() const override { return false; }
    bool is_mounted() const override { return state_ == CardSlot::State::mounted; }
    // For the journal, which keeps a file open: from now on, a removed card is not mounted again.
    void pin() { is_pinned_ = true; }
    std::string absolute(std::string_view path) const;

    async::Task<int32_t> size(std::string_view path) override;
    async::Task<int32_t> read(std::string_view path, uint32_t at, size_t most, std::string &into) override;
    async::Task<int32_t> write(std::string_view path, uint32_t at, Bytes data,
                               bool is_durable = true) override;
    async::Task<int32_t> create(std::string_view path) override;
    int32_t sync(std::string_view path) override;
    int32_t close(std::string_view path) override;
    async::Task<int32_t> make_directory(std::string_view path) override;
    async::Task<int32_t> remove(std::string_view path) override;
    async::Task<int32_t> rename(std::string_view from, std::string_view to) override;
    async::Task<int32_t> list(std::string_view path, std::string_view after, char mark, size_t most,
                              std::string &into) override;
    async::Task<int32_t> space(wasm::VolumeSpace &into) override;
    bool knows_space() const override { return knows_space_; }

  private:
    friend class CardJob;
    // The old content of a small file waits in RAM, because a full card has no cluster for both versions.
    struct Rewrite {
        std::string path;
        std::shared_ptr<CardJob> undo;
        uint64_t begun_ms;
        bool has_failed = false; // the last write
    };
    async::Task<std::shared_ptr<CardJob>> prepare_undo(std::string_view path);
    async::Task<void> undo(std::shared_ptr<CardJob> job);
    Rewrite *rewrite_of(std::string_view path);
    void end_rewrites(std::string_view top);
    async::Task<int32_t> run(std::shared_ptr<CardJob> job, std::string *into = nullptr);
    async::Task<void> watch();
    void note(CardSlot::State state);

    async::Loop &loop_;
    SlowCalls &slow_;
    CardSlot &slot_;
    CardSlot::State state_ = CardSlot::State::empty;
    bool is_pinned_ = false;
    bool knows_space_ = false; // as of the last job
    // Only jobs use this. Consecutive pieces of one file share a descriptor, because FAT opens files slowly.
    struct {
        CardSlot::State state = CardSlot::State::empty;
        int descriptor = -1;
        int mode = 0;
        std::string path;
    } open_;
    std::vector<Rewrite> rewrites_;
    uint32_t running_undos_ = 0; // other jobs wait for them
    async::Tasks tasks_;
};

// Reads the names in a directory, in order, a few at a time.
class CardListing {
  public:
    CardListing(Card &card, std::string_view path) : card_(card), path_(path) {}
    // Continues after this subdirectory.
    void skip_to(std::string_view directory);
    // False at the end, or with `error`.
    async::Task<bool> next();

    std::string name;
    bool is_directory = false;
    int32_t error = 0;

  private:
    Card &card_;
    const std::string path_;
    std::string lines_, last_;
};

} // namespace kube32::hardware
