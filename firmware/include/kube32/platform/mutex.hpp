// A recursive mutex; one implementation in each platform folder.
#pragma once

namespace kube32 {

// Identifies the calling thread or task.
const void *current_thread();

class Mutex {
  public:
    Mutex();
    ~Mutex();
    Mutex(const Mutex &) = delete;
    Mutex &operator=(const Mutex &) = delete;
    void lock();
    void unlock();

  private:
    void *handle_ = nullptr;
};

class Guard {
  public:
    explicit Guard(Mutex &mutex) : mutex_(mutex) { mutex_.lock(); }
    ~Guard() { mutex_.unlock(); }
    Guard(const Guard &) = delete;
    Guard &operator=(const Guard &) = delete;

  private:
    Mutex &mutex_;
};

} // namespace kube32
