// Sends answers.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

async::Task<void> send_answer(Call &call, Answer &answer);

// A JSON body of unknown length. Small values are sent together, large ones straight from the store.
class JsonStream {
  public:
    // Begins a 200.
    explicit JsonStream(Call &call);
    // False if the client has gone or memory is short. The handler then returns without end(), which closes
    // the connection, so that the client does not take a part for the whole.
    async::Task<bool> write(const Value &value);
    async::Task<bool> flush();
    async::Task<void> end();

    // Not sent yet. Append what stands between the values.
    std::string pending;

  private:
    Call &call_;
};

} // namespace kube32::api
