// getaddrinfo on a thread of its own.
#include "kube32/platform/lookup.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>

namespace kube32::platform {

namespace {

void *run_lookup(void *argument) {
    const std::unique_ptr<std::shared_ptr<Lookup>> owner(static_cast<std::shared_ptr<Lookup> *>(argument));
    Lookup &lookup = **owner;
    addrinfo wanted{};
    wanted.ai_family = AF_INET;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo *found = nullptr;
    if (getaddrinfo(lookup.host.c_str(), nullptr, &wanted, &found) == 0) {
        lookup.address = reinterpret_cast<sockaddr_in *>(found->ai_addr)->sin_addr.s_addr;
        freeaddrinfo(found);
    }
    lookup.is_done = true;
    return nullptr;
}

} // namespace

void start_lookup(const std::shared_ptr<Lookup> &lookup) {
    auto *owner = new std::shared_ptr<Lookup>(lookup);
    pthread_t thread;
    if (virtual_time() == nullptr && pthread_create(&thread, nullptr, run_lookup, owner) == 0) {
        pthread_detach(thread);
    } else {
        run_lookup(owner);
    }
}

} // namespace kube32::platform
