// Containers, algorithms, strings and random numbers from the C++ library, hashed into one result.
#include "no_files.h"

#include <algorithm>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

__attribute__((export_name("run"))) uint64_t run(uint32_t seed) {
    std::mt19937_64 random(seed);
    std::normal_distribution<double> normal(0, 1000);
    std::uniform_int_distribution<int64_t> uniform(-5000000000, 5000000000);
    std::map<std::string, int64_t> ordered;
    std::unordered_map<int64_t, float> hashed;
    for (int i = 0; i < 40; i++) {
        ordered[std::to_string(normal(random))] = uniform(random);
        hashed[uniform(random) % 23] += float(normal(random));
    }
    std::vector<std::string> lines;
    for (const auto &[key, value] : ordered) {
        lines.push_back(std::to_string(value) + key + std::to_string(hashed[value % 23] + std::stod(key)));
    }
    std::shuffle(lines.begin(), lines.end(), random);
    std::stable_sort(lines.begin(), lines.end(), [](auto &a, auto &b) { return a.size() < b.size(); });
    uint64_t hash = 0;
    const std::function<void(const std::string &)> add = [&](const std::string &line) {
        hash = (hash ^ std::hash<std::string>()(line)) * 1099511628211u;
    };
    std::for_each(lines.begin(), lines.end(), add);
    return hash;
}
