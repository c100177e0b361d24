#include "runtime/commands/saga_result.hpp"

#include "contract/declared.hpp"
#include "core/key.hpp"

#include <thread>

namespace quadrille::runtime {

SagaResult await_result(const Part& part, Store& store, const std::string& key, const std::string& saga_id,
                        std::chrono::milliseconds timeout, const std::function<bool()>& give_up) {
  static const std::map<v1::SagaRole::Role, std::string> states{{v1::SagaRole::END_DONE, "COMPLETED"},
                                                                {v1::SagaRole::END_UNDONE, "CANCELLED"},
                                                                {v1::SagaRole::END_STUCK, "STUCK"}};
  constexpr std::chrono::milliseconds max_pause{100};
  SagaResult result;
  if (!is_key(key)) return result;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  StreamRest rest{part.stream_of(key)};
  for (std::chrono::milliseconds pause{4};; pause = std::min(pause * 3 / 2, max_pause)) {
    auto histories = store.begin()->events().load_rest(std::span(&rest, 1), {});
    for (const auto& event : histories[rest.stream].events) {
      rest.after = event.version;
      if (event.saga_id != saga_id) continue;
      result.known = true;
      for (auto& message : part.read(event.type, event.payload)) {
        const auto option = contract::event_option(*message->GetDescriptor());
        for (const auto& role : option.role())
          if (states.contains(role.role())) return {true, states.at(role.role()), std::move(message)};
      }
    }
    if (!result.known || std::chrono::steady_clock::now() >= deadline || give_up()) return result;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace quadrille::runtime
