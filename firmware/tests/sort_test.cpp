// heap_sort against std::sort.
#include "testing.hpp"

#include "kube32/base/sort.hpp"

#include <algorithm>
#include <deque>

TEST_CASE("heap_sort: sorts every length, with and without duplicates") {
    for (unsigned size = 0; size < 70; size++) {
        for (const unsigned values : {1U, 3U, 1009U}) {
            std::vector<unsigned> rising;
            for (unsigned i = 0; i < size; i++) {
                rising.push_back((i + size) * (i + 7) * 613 % values);
            }
            std::deque<unsigned> falling(rising.begin(), rising.end());
            std::vector<unsigned> expected = rising;
            std::sort(expected.begin(), expected.end());
            kube32::heap_sort(rising);
            kube32::heap_sort(falling, std::greater<>());
            CHECK(rising == expected);
            CHECK(std::equal(falling.rbegin(), falling.rend(), expected.begin()));
        }
    }
}
