#pragma once

#include "support/patterns/fair/providers.hpp"
#include "support/patterns/kiosk/steps.hpp"
#include "support/program.hpp"
#include "system/patterns/pattern_system.hpp"

#include <gmock/gmock.h>

#include <thread>

namespace patterns {

using namespace quadrille;
using quadrille::testing::FakeProvider;

/// A FakeProvider on loopback. A lost answer is a status 504.
class HttpProvider {
 public:
  HttpProvider(FakeProvider& fake, FakeProvider& mails) {
    server_.Post("/kiosk", [provider = kiosk::provider_of(fake, mails)](const httplib::Request& request,
                                                                        httplib::Response& response) {
      const auto value = [&](const char* name) { return request.get_param_value(name); };
      try {
        response.body = provider(value("action"), value("key"), value("subject"));
      } catch (const Error& error) {
        response.status = error.disposition() == Disposition::park ? 400 : 500;
        response.body = error.what();
      }
    });
    server_.Post(
        "/", [provider = fair::provider_of(fake)](const httplib::Request& request, httplib::Response& response) {
          const auto value = [&](const char* name) { return request.get_param_value(name); };
          try {
            response.status =
                provider(value("action"), value("key"), value("request"), std::stoll(value("cents"))) ? 200 : 402;
          } catch (const Unknown&) {
            response.status = 504;
          }
        });
    port_ = server_.bind_to_any_port("127.0.0.1");
    thread_ = std::jthread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
  }
  ~HttpProvider() { server_.stop(); }
  [[nodiscard]] std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }

 private:
  httplib::Server server_;
  int port_ = 0;
  std::jthread thread_;
};

class RealCalls : public PatternSystem {
 protected:
  void TearDown() override {
    PatternSystem::TearDown();
    system_.reset();  // before the provider
  }
  void prepare_fair(bool tracker = false) {
    environment_["FAIR_PROVIDER"] = http_.url();
    prepare({"fair"}, tracker);
  }
  quadrille::Answer operate(std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--nats-url", system_->nats_url("operator")});
    return tool(arguments);
  }
  void store_api(const std::string& action, const json& body) {
    ASSERT_THAT(
        store_->request({"$JS.API.STREAM." + action, {}, body.is_null() ? "" : body.dump()}, std::chrono::seconds(60))
            .value_or("error"),
        ::testing::Not(::testing::HasSubstr("error")));
  }
  std::size_t copies() {
    std::size_t count = 0;
    jetstream::read_stream(store_login(), "PACK", "store.pack", [&](const Delivery&) { ++count; });
    return count;
  }

  FakeProvider provider_;
  FakeProvider mails_;
  HttpProvider http_{provider_, mails_};
};

}  // namespace patterns
