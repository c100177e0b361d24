// Bytes from a client of the HTTP edge -> a command, to the commit.
#include "memory/memory_broker.hpp"
#include "memory/memory_store.hpp"
#include "order/order_service.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "support/raw_client.hpp"
#include "unit/fuzz/promise.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

using namespace quadrille;

namespace {

/// The shop's storefront, in memory.
class Storefront final : public runtime::Stopper {
 public:
  void stop_because(const std::string&) override { fuzz::expect(false, "no request stops a participant"); }
  [[nodiscard]] int port() const { return service_.http_port(); }

 private:
  static runtime::Settings settings() {
    runtime::Settings settings;
    settings.instance = "edge";
    settings.http = "127.0.0.1:0";
    return settings;
  }

  ::shop::order::OrderService order_;
  runtime::Part part_{order_};
  const Edge edge_ = ::shop::order::storefront();
  SystemClock clock_;
  memory::MemoryStore store_{clock_};
  runtime::PollingSource source_{store_};
  memory::MemoryBroker broker_;
  telemetry::Log log_{"order", telemetry::Level::off, telemetry::Format::text};
  telemetry::Instruments instruments_{"order"};
  runtime::Service service_{part_, edge_, store_, source_, broker_, clock_, log_, instruments_, *this, settings()};
};

/// Begun anew from time to time: it remembers every order.
int port() {
  // At exit, a thread-local object is destroyed before all static ones, which the storefront's threads still use.
  thread_local std::optional<Storefront> storefront;
  static int inputs = 0;
  if (inputs++ % 20'000 == 0) storefront.emplace();
  return storefront->port();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  support::RawClient client(port());
  static_cast<void>(client.say({reinterpret_cast<const char*>(data), size}));
  client.end();
  const auto answer = client.hear();
  fuzz::expect(answer.empty() || answer.starts_with("HTTP/1."), "it answers in HTTP");
  constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";
  // What is refused is repeated further on, whatever it looks like.
  const auto status = std::string_view(answer).substr(answer.starts_with(go_on) ? go_on.size() : 0);
  fuzz::expect(!status.starts_with("HTTP/1.1 500"), "no request makes it fail");
  return 0;
}
