// The data of a chip's image stays available through updates, rollbacks and power cuts.
#include "node/image_data.hpp"
#include "node/role.hpp"
#include "node/updates.hpp"

#include "kube32/generated/messages_image_data.hpp"
#include "kube32/platform/files.hpp"

#include "../testing.hpp"
#include "lone_node.hpp"
#include "two_slots.hpp"

#include <memory>

using namespace kube32;
using namespace kube32::tests;

namespace {

using DataPlace = kubelet::ImageData::Place;

// The data lies in the inactive slot's own bytes, so that an image overwrites it.
class SlotsWithData final : public TwoSlots, public node::DataSlot {
  public:
    Error read_data(size_t offset, MutableBytes into) override {
        std::string slot = slots[1 - now];
        slot.resize(offset + into.size(), '\xFF');
        std::copy_n(slot.data() + offset, into.size(), into.data());
        return fails_reads ? Error(ErrorKind::io, "unreadable") : Error();
    }
    Error write_data(size_t offset, Bytes piece) override {
        std::string &slot = slots[1 - now];
        slot.resize(std::max(slot.size(), offset + piece.size()));
        if (!loses_writes) {
            slot.replace(offset, piece.size(), as_text(piece));
        }
        writes++;
        return {};
    }

    bool fails_reads = false;
    bool loses_writes = false;
    int writes = 0;
};

// Each image has different data, of three sectors.
std::string data_of(const std::string &image) {
    std::string data;
    while (data.size() < 10000) {
        data += "data of " + image + " at " + std::to_string(data.size());
    }
    return data;
}

// One boot of a board.
struct DataBoot {
    DataBoot(UpdateDesk &desk, SlotsWithData &slots, const std::string &folder)
        : content(data_of(slots.slots[slots.now])), digest(TwoSlots::digest(content)), commands(desk),
          data(slots, digest, content.size(), folder), updates(desk, slots, commands, node::Trial(), &data) {}

    bool has_its_data() {
        std::string found(content.size(), '\0');
        return data.read(0, {reinterpret_cast<uint8_t *>(found.data()), found.size()}) && found == content;
    }
    Error upload(const std::string &body, const std::string &sha256) {
        Error error = updates.begin({"v9.0.0", sha256}, as_bytes(body));
        for (size_t at = 0; !error && at < body.size(); at += node::DataSlot::sector_bytes) {
            error = updates.write(as_bytes(body.substr(at, node::DataSlot::sector_bytes)));
        }
        if (error) {
            updates.drop();
            return error;
        }
        return updates.finish();
    }
    void settle() {
        while (updates.work_ahead()) {
        }
    }

    const std::string content, digest;
    node::Commands commands;
    node::ImageData data;
    node::Updates updates;
};

// A board that was flashed with the image "k-one".
struct DataBoard {
    DataBoard() {
        slots.slots[1] = data_of("k-one");
        reset();
    }
    void reset() {
        boot = nullptr;
        slots.reset();
        boot = std::make_unique<DataBoot>(desk, slots, folder.path);
    }
    std::string module_path() const {
        return folder.path + "/modules/" + TwoSlots::digest(data_of("k-two")) + ".wasm";
    }
    void store_module() const { REQUIRE(!platform::keep_file(module_path(), as_bytes(data_of("k-two")))); }
    Error send_image() const { return boot->upload("k-two", TwoSlots::digest("k-two")); }
    // The next boot finds the image confirmed.
    void confirm() {
        REQUIRE(!slots.confirm());
        reset();
    }
    bool has_copy() const { return platform::exists(folder.path + "/image-data"); }

    kubelet::testing::Folder folder;
    UpdateDesk desk;
    SlotsWithData slots;
    std::unique_ptr<DataBoot> boot;
};

} // namespace

TEST_CASE("image data: a flashed board reads it from the inactive slot, and writes nothing") {
    DataBoard board;
    CHECK(board.boot->has_its_data());
    board.boot->settle();
    CHECK(board.boot->data.place() == DataPlace::slot);
    CHECK(board.slots.writes == 0);
    CHECK(!board.has_copy());
}

TEST_CASE("image data: one changed byte makes it missing") {
    DataBoard board;
    board.slots.slots[1][9000] ^= 1;
    CHECK(!board.boot->has_its_data());
    REQUIRE(!platform::keep_file(board.folder.path + "/image-data", as_bytes(board.slots.slots[1])));
    CHECK(board.boot->data.place() == DataPlace::missing);
}

TEST_CASE("image data: the image that runs has its own after a power cut at any step of an update") {
    const std::string image = "k-two";
    const std::function<void(DataBoard &)> return_one_sector = [](DataBoard &board) {
        CHECK(board.boot->updates.work_ahead());
    };
    const std::vector<std::function<void(DataBoard &)>> steps{
        [](DataBoard &board) { board.store_module(); },
        [&](DataBoard &board) {
            REQUIRE(!board.boot->updates.begin({"v9.0.0", TwoSlots::digest(image)}, as_bytes(image)));
        },
        [&](DataBoard &board) { REQUIRE(!board.boot->updates.write(as_bytes(image))); },
        [](DataBoard &board) { REQUIRE(!board.boot->updates.finish()); },
        [](DataBoard &board) { board.reset(); },
        [](DataBoard &board) { board.confirm(); },
        return_one_sector,
        return_one_sector,
        return_one_sector,
        [](DataBoard &board) { CHECK(!board.boot->updates.work_ahead()); },
    };
    constexpr size_t steps_until_confirmed = 6;
    for (size_t done = 1; done <= steps.size(); done++) {
        CAPTURE(done);
        DataBoard board;
        for (size_t step = 0; step < done; step++) {
            steps[step](board);
            CHECK(board.boot->has_its_data());
        }
        for (int cut = 0; cut < 2; cut++) { // the first may start the trial
            board.reset();
            CHECK(board.boot->has_its_data());
            CHECK(!board.boot->updates.roll_back_without_data());
            board.boot->updates.work_ahead();
        }
        CHECK(board.slots.slots[board.slots.now] == (done < steps_until_confirmed ? "k-one" : image));
        board.boot->settle();
        CHECK(board.boot->data.place() == DataPlace::slot);
        CHECK(!board.has_copy());
        platform::remove_file(board.module_path());
        board.reset();
        CHECK(board.boot->has_its_data());
    }
}

TEST_CASE("image data: it returns to the slot after an upload that broke off, but not during the next one") {
    DataBoard board;
    CHECK(board.boot->data.bytes_to_vacate() == board.boot->content.size());
    CHECK(board.boot->upload("k-two", TwoSlots::digest("k-other")).kind() == ErrorKind::refused);
    CHECK(board.boot->data.bytes_to_vacate() == 0);
    CHECK(board.boot->updates.work_ahead());
    REQUIRE(!board.boot->updates.begin({"v9.0.0", ""}, as_bytes("k-two")));
    CHECK(!board.boot->updates.work_ahead());
    board.boot->updates.drop();
    board.boot->settle();
    CHECK(board.slots.slots[1] == board.boot->content);
    CHECK(!board.has_copy());
}

TEST_CASE("image data: an update is refused if it cannot be copied first") {
    DataBoard board;
    board.slots.fails_reads = true;
    CHECK(board.send_image().kind() == ErrorKind::io);
    CHECK(board.slots.slots[1] == board.boot->content);
    board.slots.fails_reads = false;
    CHECK(!board.send_image());
}

TEST_CASE("image data: its file stays if the slot loses what is written") {
    DataBoard board;
    REQUIRE(board.boot->upload("k-two", TwoSlots::digest("k-other")));
    board.slots.loses_writes = true;
    board.boot->settle();
    board.reset();
    CHECK(board.boot->has_its_data());
}

TEST_CASE("image data: a control plane on trial rolls back without it, and says why") {
    DataBoard board;
    REQUIRE(!board.send_image());
    board.reset();
    CHECK(board.boot->updates.roll_back_without_data());
    CHECK(board.boot->commands.is_restart_wanted());
    board.reset();
    CHECK(board.boot->updates.state().cause == text::image_data::not_sent.text);
    CHECK(board.boot->has_its_data());
}

TEST_CASE("image data: a worker receives it after its trial, without a restart") {
    DataBoard board;
    REQUIRE(!board.send_image());
    board.reset();
    CHECK(board.boot->upload(board.boot->content, board.boot->digest).kind() == ErrorKind::conflict);
    CHECK(board.slots.slots[0] == "k-one");
    board.confirm();
    board.boot->settle();
    CHECK(!board.has_copy());
    CHECK(board.boot->upload(board.boot->content + "x", board.boot->digest).kind() == ErrorKind::refused);
    CHECK(board.boot->upload("other data", board.boot->digest).kind() == ErrorKind::refused);
    CHECK(board.boot->data.place() == DataPlace::missing);
    CHECK(!board.boot->upload(board.boot->content, board.boot->digest));
    CHECK(board.boot->has_its_data());
    CHECK(!board.slots.is_chosen);

    CHECK(board.boot->upload("other data", board.boot->digest).kind() == ErrorKind::refused);
    CHECK(board.slots.slots[0] == board.boot->content);
}

TEST_CASE("image data: a board without it does not become a control plane") {
    struct WithoutData final : UpdateDesk {
        bool can_be_control_plane() const override { return true; }
        bool has_image_data() override { return false; }
    } desk;
    CHECK(node::set_role(desk, node::control_plane_role).text() == text::image_data::missing.text);
    CHECK(desk.kept.empty());
    CHECK(!node::set_role(desk, node::worker_role));
}
