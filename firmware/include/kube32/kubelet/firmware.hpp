// Firmware over the network, as the kubelet sees it: an image for the slot that is not in use.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/base/error.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace kube32::kubelet {

struct Image {
    std::string version;
    std::string sha256;  // hex
    std::string trial{}; // tells two trials of the same image apart
};

struct FirmwareState {
    std::string kind; // what images fit
    std::string slot; // where the image lies that runs
    Image running;
    std::string signing_key; // the digest of the key that updates must be signed with, if any
    bool is_on_trial = false;
    // The last image that was given up for the one before, and why.
    Image failed;
    std::string cause;
    // What nobody has told the cluster yet.
    enum class News : uint8_t { none, stays, is_given_up };
    News news = News::none;
};

// The data that belongs to the running image, but lies outside it. node/image_data.hpp describes it.
class ImageData {
  public:
    enum class Place : uint8_t { missing, slot, file };

    virtual std::string_view sha256() const = 0;
    virtual Place place() = 0;
    // The size of the file that `vacate_slot` would write; 0 if it needs none.
    virtual size_t bytes_to_vacate() = 0;
    // Makes sure that a file has the data, before an image overwrites the inactive slot.
    virtual Error vacate_slot() = 0;
    // Stores the next piece of an upload of the data. The pieces before it had `offset` bytes.
    virtual Error receive(size_t offset, Bytes piece) = 0;
    // Does one step of returning the data to the inactive slot. It returns false if nothing is left to do.
    virtual bool return_to_slot() = 0;

  protected:
    ~ImageData() = default;
};

class Firmware {
  public:
    virtual ~Firmware() = default;
    virtual const FirmwareState &state() const = 0;
    // The news has been told.
    virtual void was_told() = 0;
    // Called when the state changes.
    virtual void listen(std::function<void()> listener) = 0;

    virtual std::string other_slot() const = 0;
    virtual uint64_t room() const = 0; // in that slot
    // nullptr if the image is complete in itself.
    virtual ImageData *data() const = 0;
    // Whether an upload with this SHA-256 is the running image's data, which needs no restart.
    bool is_data(std::string_view sha256) const { return data() != nullptr && data()->sha256() == sha256; }
    // If the image is on trial and its data is missing, this starts the rollback and returns true.
    virtual bool roll_back_without_data() = 0;
    // Begins an image, whose first bytes `head` are. Error of kind argument: it does not fit; conflict: not
    // now.
    virtual Error begin(const Image &image, Bytes head) = 0;
    virtual Error write(Bytes piece) = 0;
    // The image is whole: the next start is with it. Error of kind refused: its SHA-256 or signature is
    // wrong.
    virtual Error finish() = 0;
    // Forgets an image that is not whole.
    virtual void drop() = 0;
    virtual void start_anew() = 0;
};

} // namespace kube32::kubelet
