// A recursive mutex of POSIX threads.
#include "kube32/platform/mutex.hpp"

#include <pthread.h>

namespace kube32 {

Mutex::Mutex() {
    pthread_mutexattr_t recursive;
    pthread_mutexattr_init(&recursive);
    pthread_mutexattr_settype(&recursive, PTHREAD_MUTEX_RECURSIVE);
    auto *mutex = new pthread_mutex_t;
    pthread_mutex_init(mutex, &recursive);
    pthread_mutexattr_destroy(&recursive);
    handle_ = mutex;
}

Mutex::~Mutex() {
    auto *mutex = static_cast<pthread_mutex_t *>(handle_);
    pthread_mutex_destroy(mutex);
    delete mutex;
}

const void *current_thread() {
    static constinit thread_local char marker = 0;
    return &marker;
}

void Mutex::lock() {
    pthread_mutex_lock(static_cast<pthread_mutex_t *>(handle_));
}

void Mutex::unlock() {
    pthread_mutex_unlock(static_cast<pthread_mutex_t *>(handle_));
}

} // namespace kube32
