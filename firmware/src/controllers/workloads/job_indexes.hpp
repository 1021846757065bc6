// Sets of completion indexes, as Kubernetes writes them: 1,3-5.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kube32::controllers {

// Stores ranges, because a Job may have more completions than a board has memory.
class IndexSet {
  public:
    // Adds the indexes in a text that are less than `end`. Parts that are no numbers are skipped.
    void parse(std::string_view text, int end);
    void add(int index) { add(index, index + 1); }
    bool has(int index) const { return next_missing(index) != index; }
    // The lowest index from `index` on that is not in the set.
    int next_missing(int index) const;
    int size() const;
    int count_common(const IndexSet &other) const;
    std::string text() const;

  private:
    struct Range {
        int first, end;
    };
    void add(int first, int end);

    std::vector<Range> ranges_; // ascending, with gaps between them
};

} // namespace kube32::controllers
