// The mail and payment recipes, as whole sagas against a local HTTP server.
#include "card_service.hpp"
#include "order/order_service.hpp"
#include "patterns/webshop/office_service.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "shipping/shipping_service.hpp"

#include <gmock/gmock.h>
#include <httplib.h>

#include <atomic>
#include <csignal>
#include <map>
#include <mutex>
#include <thread>

namespace recipes {
namespace {

using namespace std::chrono_literals;
using quadrille::testing::message;
using quadrille::testing::SagaState;

class ProviderRecipe : public testing::Test {
 protected:
  static constexpr int lost_response = 0;

  ProviderRecipe() {
    std::signal(SIGPIPE, SIG_IGN);
    server_.Post("/(charges|mails)", [this](const httplib::Request& request, httplib::Response& response) {
      const std::scoped_lock lock(mutex_);
      ++calls;
      response.status = status == lost_response ? 200 : status.load();
      const auto id = "id of " + request.get_header_value("Idempotency-Key");
      if (response.status == 200) effects_[id] = request.get_param_value("order");
      if (status == 200) response.set_content(nlohmann::json{{"id", id}}.dump(), "application/json");
      if (status == lost_response)
        response.set_content_provider(1, "text/plain",
                                      [](std::size_t, std::size_t, httplib::DataSink&) { return false; });
    });
    server_.Post("/refunds", [this](const httplib::Request& request, httplib::Response&) {
      const std::scoped_lock lock(mutex_);
      std::erase_if(effects_, [&](const auto& charge) { return charge.second == request.get_param_value("order"); });
    });
    server_.set_keep_alive_max_count(1);  // or stop() would wait for an idle connection
    url_ = "http://127.0.0.1:" + std::to_string(server_.bind_to_any_port("127.0.0.1"));
    thread_ = std::jthread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::sleep_for(1ms);
    system.add<webshop::order::OrderService>().add<webshop::shipping::ShippingService>();
    system.resource("shipping", "stock/book", 1);
  }
  ~ProviderRecipe() override { server_.stop(); }

  template <class Service = webshop::payment::CardService>
  std::string buy(const std::string& item, int first_status) {
    status = first_status;
    auto service = std::make_unique<Service>();
    if constexpr (std::same_as<Service, OfficeService>)
      service->mailer.connect_to(url_);
    else
      service->bank.connect_to(url_);
    system.add(std::move(service));
    return system.when(message<webshop::order::v1::PlaceOrder>("order_id: '1' cents: 300 item: '" + item + "'"));
  }
  /// The mails sent, or the charges that were not cancelled.
  std::size_t effects() {
    const std::scoped_lock lock(mutex_);
    return effects_.size();
  }

  quadrille::testing::Choreography system;
  std::atomic<int> status = 200;
  std::atomic<int> calls = 0;

 private:
  std::mutex mutex_;
  std::map<std::string, std::string> effects_;  ///< the order of each
  std::string url_;
  httplib::Server server_;
  std::jthread thread_;
};

TEST_F(ProviderRecipe, MailIsSentOnceDespiteALostResponseACrashAndDuplicates) {
  system.duplicate<OrderPlaced>();
  const auto saga = buy<OfficeService>("book", lost_response);
  status = 200;
  system.crash("office").advance(5min).expect_said(saga, {"order.OrderPlaced", "office.MailSent"});
  EXPECT_GT(calls, 1);
  EXPECT_EQ(effects(), 1U);
}

TEST_F(ProviderRecipe, DeclineCancelsTheOrder) {
  system.expect_state(buy("book", 402), SagaState::cancelled);
  EXPECT_EQ(calls, 1);
}

TEST_F(ProviderRecipe, TemporaryFailuresChargeOnce) {
  const auto saga = buy("book", 503);
  for (const int next : {429, lost_response, 200}) {
    system.expect_state(saga, SagaState::running);
    status = next;
    const int before = calls;
    for (int i = 0; i < 6000 && calls == before; ++i) system.advance(10ms);
  }
  system.expect_state(saga, SagaState::completed);
  EXPECT_EQ(effects(), 1U);
}

TEST_F(ProviderRecipe, RejectedCredentialsParkTheMessageUntilItIsRetried) {
  const auto saga = buy("book", 401);
  EXPECT_THAT(system.stuck("payment"), testing::ElementsAre(testing::HasSubstr("returned 401")));
  status = 200;
  system.retry("payment").advance(1min).expect_state(saga, SagaState::completed);
}

TEST_F(ProviderRecipe, RefusedShipmentCancelsTheCharge) {
  system.expect_state(buy("lamp", 200), SagaState::cancelled);
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(effects(), 0U);
}

TEST_F(ProviderRecipe, TimeoutCancelsAChargeWhoseResponseWasLost) {
  const auto saga = buy("book", lost_response);
  EXPECT_EQ(effects(), 1U);
  EXPECT_THAT(system.advance(20min).said(saga), testing::Contains("shipping.ShipmentRefused"));
  EXPECT_EQ(effects(), 1U) << "the refund waits for the result of the charge";
  status = 200;
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(effects(), 0U);
}

}  // namespace
}  // namespace recipes
