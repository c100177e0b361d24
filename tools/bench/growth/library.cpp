// What users call from their own programs, for growth.mjs: bench-library USE SIZE
#include "quadrille/pqxx.hpp"
#include "quadrille/runtime.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "steps.hpp"

#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <unistd.h>

namespace growth {
namespace {

using quadrille::testing::Choreography;

void require(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error(what);
}

/// Its key is new, also to a database that earlier runs have used.
OpenCart cart_of(int number, int items, const std::string& account = "") {
  OpenCart cart;
  cart.set_cart_id(std::to_string(getpid()) + "-" + std::to_string(number));
  cart.set_account(account.empty() ? cart.cart_id() : account);
  cart.set_items(static_cast<std::uint32_t>(items));
  return cart;
}

void debit_one_account(int debits) {
  quadrille::testing::Scenario<Accounts> scenario;
  for (int n = 0; n < debits; ++n) {
    CartSummed cart;
    cart.set_cart_id(std::to_string(n));
    cart.set_account("ada");
    scenario.when(cart).then(quadrille::from<Debited>(cart));
  }
}

void play(int carts, int items, const std::string& account) {
  Choreography shop;
  shop.add<Carts>().add<Pricing>().add<Accounts>();
  for (int n = 0; n < carts; ++n)
    shop.expect_state(shop.when(cart_of(n, items, account)), quadrille::testing::SagaState::completed);
}

void explore(int runs) {
  const auto story = [](Choreography& shop) {
    shop.add<Carts>().add<Pricing>().add<Accounts>();
    for (int n = 0; n < 4; ++n) shop.when(cart_of(n, 3, "ada"));
  };
  const auto wanted = static_cast<std::size_t>(runs);
  require(quadrille::testing::explore_saga(story, {.max_runs = wanted}).runs == wanted, "the story has too few runs");
}

/// One thread submits the commands, and then waits for the last saga. The environment names the servers.
void embed(int commands,
           const std::function<quadrille::Runtime::Receipt(quadrille::Runtime&, const OpenCart&)>& submit) {
  Carts carts;
  quadrille::Runtime runtime(carts, {{"log-level", "warn"}});
  runtime.start();
  quadrille::Runtime::Receipt last;
  for (int n = 0; n < commands; ++n) last = submit(runtime, cart_of(n, 1));
  require(runtime.wait(last, std::chrono::minutes(1)).has_value(), "the last saga has not ended");
}

void submit(int commands) {
  embed(commands, [](auto& runtime, const auto& cart) { return runtime.submit("Open", cart, cart.cart_id()); });
}

void submit_in_transactions(int commands) {
  const char* url = std::getenv("QUADRILLE_DATABASE_URL");  // NOLINT(concurrency-mt-unsafe): no thread runs yet
  pqxx::connection database(url == nullptr ? "" : url);
  embed(commands, [&](auto& runtime, const auto& cart) {
    pqxx::work work(database);
    const auto receipt = runtime.submit(quadrille::in_transaction(work), "Open", cart, cart.cart_id());
    work.commit();
    return receipt;
  });
}

}  // namespace
}  // namespace growth

int main(int argc, char** argv) try {
  const std::map<std::string, std::function<void(int)>> uses{
      {"scenario", growth::debit_one_account},
      {"sagas", [](int size) { growth::play(size, 1, ""); }},
      {"account", [](int size) { growth::play(size, 1, "ada"); }},
      {"fan-out", [](int size) { growth::play(1, size, ""); }},
      {"explore", growth::explore},
      {"submit", growth::submit},
      {"transaction", growth::submit_in_transactions}};
  const std::vector<std::string> words(argv, argv + argc);
  growth::require(words.size() == 3 && uses.contains(words[1]), "tools/bench/growth.mjs runs this program");
  uses.at(words[1])(std::stoi(words[2]));
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
