// The log of one run of a container, and those who follow it. It has a limit in bytes, and so have all logs
// of the node together: then the longest loses its oldest lines.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/base/array.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kube32::kubelet {

// Lets so many things through in a second, and a burst after a pause.
class Bucket {
  public:
    Bucket(uint64_t per_second, uint64_t burst)
        : per_second_(uint32_t(per_second)), burst_(uint32_t(burst)), tokens_(burst * 1000) {}
    bool take(uint64_t now_ms);

  private:
    const uint32_t per_second_;
    const uint32_t burst_;
    uint64_t tokens_; // thousandths
    uint64_t filled_ms_ = 0;
};

struct LogLine {
    uint64_t number = 0;
    uint64_t unix_us = 0;
    std::string text;
};

// What a reader asked for.
struct LogQuery {
    bool follow = false;
    bool timestamps = false;
    std::optional<uint64_t> tail_lines;
    std::optional<uint64_t> since_unix_us;
    std::optional<uint64_t> limit_bytes;
    bool since_restore = false;
};

class Log {
  public:
    Log(async::Loop &loop, std::string container_id);
    Log(const Log &) = delete;
    Log &operator=(const Log &) = delete;
    ~Log();

    // What the pod wrote at once; several lines if it has line ends. Too many in a second are dropped and
    // counted.
    void write(std::string_view text);
    // A line of the node's own.
    void note(std::string_view line);
    // The run has ended: who follows gets the rest.
    void close();

    // A reader's way through it. The log outlives it.
    class Reader {
      public:
        Reader(const Log &log, const LogQuery &query);
        // The next few lines that have come; false when nothing more comes.
        bool next(std::string &text);
        bool has_ended() const { return ended_; }

      private:
        const Log &log_;
        LogQuery query_;
        uint64_t next_ = 0;
        uint64_t left_;
        bool ended_ = false;
    };

    async::Signal news; // cleared by who waits for it
    std::string container_id;
    // For Events. It gets the cause from a line that reports a handler's exception, or the path of a volume.
    // In virtual time, it also gets each line.
    enum class Notice : uint8_t { handler_failed, volume_nearly_full, line };
    std::function<void(Notice, std::string_view)> on_notice;
    // The last lines, of so many bytes together.
    std::vector<LogLine> last(size_t bytes) const;
    // Lines of before, which a moved pod brought with it.
    void take_over(const std::vector<LogLine> &lines);
    // The last lines, as a message.
    std::string tail(size_t lines, size_t bytes) const;

  private:
    struct Line {
        uint64_t unix_us;
        std::string_view text;
    };
    // The line that begins at `at` in `lines_`. `at` is then at the next.
    Line read(size_t &at) const;
    void add(std::string_view text, uint64_t unix_us);
    void drop_oldest();
    void tell_dropped();
    void tell_test(std::string_view line) const;

    async::Loop &loop_;
    Array<char> lines_;  // each has its time, its length and its text
    size_t bytes_ = 0;   // as the limits count them
    Log *next_log_;      // of the node
    uint64_t first_ = 0; // the number of the oldest line
    uint64_t next_ = 0;
    uint64_t first_own_ = 0; // the lines before it came with a snapshot
    uint64_t dropped_ = 0;
    uint64_t failure_due_ms_ = 0;
    Bucket bucket_;
    bool closed_ = false;
};

// "2026-12-20T01:02:03.000004Z", to the second without `us`.
std::string time_text(uint64_t unix_us, bool us);
// Such a time, or one with other digits behind the point; nothing if it is none.
std::optional<uint64_t> read_time(std::string_view text);

} // namespace kube32::kubelet
