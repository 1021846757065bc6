// Decides each instrumented condition of the measured build (see sites.py).
//
// KUBE32_SITE_COUNTS names a file with two 32-bit counters per site, for the false and the true outcomes.
// KUBE32_MUTANTS lists the active mutants, such as "12i40r": invert site 12, and remove the branch of
// site 40.
#include <cstdint>
#include <cstdlib>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

constexpr unsigned site_limit = 8192; // LIMIT in sites.py

class Sites {
  public:
    Sites() {
        for (char *rest = std::getenv("KUBE32_MUTANTS"); rest != nullptr && *rest != '\0'; rest++) {
            const unsigned long site = std::strtoul(rest, &rest, 10);
            if (site >= site_limit || (*rest != 'i' && *rest != 'r')) {
                std::abort();
            }
            changes_[site] = *rest;
        }
        if (const char *path = std::getenv("KUBE32_SITE_COUNTS")) {
            const int file = open(path, O_RDWR);
            void *mapped =
                mmap(nullptr, sizeof(uint32_t) * 2 * site_limit, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
            if (mapped == MAP_FAILED) {
                std::abort();
            }
            close(file);
            counts_ = static_cast<uint32_t *>(mapped);
        }
    }

    bool decide(unsigned site, bool value) {
        if (counts_ != nullptr) {
            counts_[(2 * site) + (value ? 1 : 0)]++;
        }
        return changes_[site] == 'i' ? !value : value && changes_[site] != 'r';
    }

  private:
    char changes_[site_limit] = {};
    uint32_t *counts_ = nullptr;
};

} // namespace

extern "C" bool kube32_site(unsigned site, bool value) {
    static Sites sites;
    return sites.decide(site, value);
}
