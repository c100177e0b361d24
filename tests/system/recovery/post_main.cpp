// Two participants that spread an email address as far as they can. A step fails while POST_FOLDER has a file that is
// named after the step and the order, such as `Pack 7`. Rate and Pack wait while there is a file `slow`.
#include "post/depot.steps.hpp"
#include "post/front.steps.hpp"
#include "quadrille/from.hpp"
#include "quadrille/quadrille.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

namespace post {
namespace {

using quadrille::Step;

struct Addressee {
  std::string email;
  void apply(const Ordered& ordered) { email = ordered.email(); }
  void apply(const google::protobuf::Message& /*event*/) {}
};

void wait_while_slow() {
  while (std::filesystem::exists(std::filesystem::path(std::getenv("POST_FOLDER")) / "slow"))
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
}

void call_provider(const std::string& name, const std::string& email, Step& step) {
  const std::filesystem::path folder = std::getenv("POST_FOLDER");
  if (std::filesystem::exists(folder / (name + " " + step.key())))
    throw quadrille::Error(quadrille::Disposition::park, "cannot reach " + email);
  static_cast<void>(step.call("write to " + email,
                              [&](const std::string& key) {
                                std::ofstream(folder / "calls", std::ios::app) << key + "\n";
                                return "sent to " + email;
                              },
                              {.keeps_keys = std::chrono::hours(6)}));
}

struct Front final : steps::FrontWith<Addressee> {
  /// It takes its state, so that a key may start further sagas.
  Ordered order(const PlaceOrder& command, Step& step, const Addressee& /*state*/) override {
    call_provider("Order", command.email(), step);
    if (command.note() == "decline") throw quadrille::Error(quadrille::Disposition::park, "declined");
    return quadrille::from<Ordered>(command);
  }
  Closed close(const Packed& packed, Step& /*step*/) override { return quadrille::from<Closed>(packed); }
  Rated rate(const RateOrder& /*command*/, Step& /*step*/, const Addressee& state) override {
    wait_while_slow();
    Rated rated;
    rated.set_email(state.email);
    return rated;
  }
};

struct Depot final : steps::DepotWith<Addressee> {
  Packed pack(const Ordered& ordered, Step& step) override {
    wait_while_slow();
    call_provider("Pack", ordered.email(), step);
    return quadrille::from<Packed>(ordered);
  }
  Thanked thank(const Closed& closed, Step& step) override {
    call_provider("Thank", closed.email(), step);
    return {};
  }
  Surveyed survey(const OrderedAndRated& /*both*/, Step& /*step*/) override { return {}; }
};

}  // namespace
}  // namespace post

int main(int argc, char** argv) {
  if (std::getenv("POST_DEPOT") != nullptr) return quadrille::run<post::Depot>(argc, argv);
  quadrille::Edge edge;
  edge.command<post::PlaceOrder>("/Order", "Order");
  edge.command<post::RateOrder>("/Rate", "Rate");
  return quadrille::run<post::Front>(argc, argv, edge);
}
