// A growing array that says when the heap gives no more, instead of ending the program.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <span>
#include <type_traits>
#include <utility>

namespace kube32 {

struct HeapAllocator {
    static void *resize(void *block, size_t, size_t bytes) { return std::realloc(block, bytes); }
    static void release(void *block) { std::free(block); }
};

// For working memory that is released soon, on the node's thread. Large blocks come from the pod pool unless
// the heap has plenty, which may move the pods' memories. Its blocks only grow.
struct ScratchAllocator {
    static void *resize(void *block, size_t old_bytes, size_t bytes);
    static void release(void *block);
};

// For the tables of a module or an instance. Without PSRAM, a large block is placed like a pod's record. If
// it finds no gap in a fragmented heap, it takes one in the pod pool's slack.
struct TableAllocator {
    static void *resize(void *block, size_t old_bytes, size_t bytes);
    static void release(void *block) { ScratchAllocator::release(block); }
};

template <class T, class Allocator = HeapAllocator> class Array {
    static_assert(std::is_trivially_copyable_v<T>);

  public:
    Array() = default;
    Array(Array &&other) noexcept { swap(other); }
    Array &operator=(Array &&other) noexcept {
        swap(other);
        return *this;
    }
    Array(const Array &) = delete;
    Array &operator=(const Array &) = delete;
    ~Array() { Allocator::release(data_); }

    [[nodiscard]] bool reserve(size_t capacity) {
        if (capacity <= capacity_) {
            return true;
        }
        if (capacity > SIZE_MAX / sizeof(T)) {
            return false;
        }
        void *grown = Allocator::resize(data_, capacity_ * sizeof(T), capacity * sizeof(T));
        if (grown == nullptr) {
            return false;
        }
        data_ = static_cast<T *>(grown);
        capacity_ = capacity;
        return true;
    }

    [[nodiscard]] bool push(const T &value) {
        const T kept = value; // it may lie in this very array
        if (size_ == capacity_ && !reserve(capacity_ + capacity_ / 2 + 8)) {
            return false;
        }
        data_[size_++] = kept;
        return true;
    }

    [[nodiscard]] bool append(const T *values, size_t count) {
        if (count > capacity_ - size_ && !reserve(size_ + count + size_ / 2)) {
            return false;
        }
        if (count != 0) {
            std::memcpy(static_cast<void *>(data_ + size_), values, count * sizeof(T));
        }
        size_ += count;
        return true;
    }

    // New elements are zero.
    [[nodiscard]] bool resize(size_t size) {
        if (!reserve(size)) {
            return false;
        }
        if (size > size_) {
            std::memset(static_cast<void *>(data_ + size_), 0, (size - size_) * sizeof(T));
        }
        size_ = size;
        return true;
    }

    // Gives back what is not used; keeps more when the heap does not help.
    void shrink()
        requires(!std::is_same_v<Allocator, ScratchAllocator>)
    {
        if (size_ < capacity_ && size_ > 0) {
            void *shrunk = Allocator::resize(data_, capacity_ * sizeof(T), size_ * sizeof(T));
            if (shrunk != nullptr) {
                data_ = static_cast<T *>(shrunk);
                capacity_ = size_;
            }
        }
    }

    void truncate(size_t size) { size_ = size; }
    void clear() { size_ = 0; }
    void pop() { size_--; }

    T &operator[](size_t index) { return data_[index]; }
    const T &operator[](size_t index) const { return data_[index]; }
    T &back() { return data_[size_ - 1]; }
    T *data() { return data_; }
    const T *data() const { return data_; }
    size_t size() const { return size_; }
    size_t capacity() const { return capacity_; }
    bool empty() const { return size_ == 0; }
    T *begin() { return data_; }
    T *end() { return data_ + size_; }
    const T *begin() const { return data_; }
    const T *end() const { return data_ + size_; }
    operator std::span<const T>() const { return {data_, size_}; }

  private:
    void swap(Array &other) {
        std::swap(data_, other.data_);
        std::swap(size_, other.size_);
        std::swap(capacity_, other.capacity_);
    }

    T *data_ = nullptr;
    size_t size_ = 0;
    size_t capacity_ = 0;
};

} // namespace kube32
