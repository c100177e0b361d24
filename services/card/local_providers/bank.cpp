// A card provider for local development. `quadrille dev run` starts it and gives its URL to the participants.
//
//   POST /charges {"amount": 1200, "order": "7"}   200 {"id": "ch_1"}, or 402 for more than 50000 cents
//   POST /refunds {"charge": "ch_1"}               200 {"id": "re_1"}
//   GET  /ledger                                   the charges, and the sum of those that are not refunded
//
// A repeated Idempotency-Key gets its first answer again. The data is in bank.json in the working folder.
#include <httplib.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <mutex>
#include <string>
#include <sys/socket.h>
#include <utility>

namespace {

using nlohmann::json;

constexpr std::int64_t card_limit = 50'000;
constexpr const char* data_file = "bank.json";

json success(const std::string& id) { return {{"status", 200}, {"body", {{"id", id}}}}; }

json failure(int status, const std::string& code, const std::string& message) {
  return {{"status", status}, {"body", {{"error", {{"code", code}, {"message", message}}}}}};
}

json charge(json& charges, const json& request) {
  const auto amount = request.value("amount", json());
  if (!amount.is_number_unsigned() || amount == 0)
    return failure(400, "invalid_amount", "amount must be a positive number of cents");
  if (amount.get<std::uint64_t>() > card_limit)
    return failure(402, "card_declined", "the amount exceeds the card's limit");
  const auto id = "ch_" + std::to_string(charges.size() + 1);
  charges.push_back({{"id", id}, {"order", request.value("order", json())}, {"amount", amount}, {"refunded", false}});
  return success(id);
}

json refund(json& charges, const json& request) {
  for (auto& entry : charges) {
    if (entry.at("id") != request.value("charge", json())) continue;
    if (entry.at("refunded") == true) return failure(400, "already_refunded", "the charge is already refunded");
    entry["refunded"] = true;
    return success("re_" + entry.at("id").get<std::string>().substr(3));
  }
  return failure(404, "no_such_charge", "charge must be the id of a charge");
}

/// The charges, and the answer to each idempotency key. Thread-safe.
class Bank {
 public:
  Bank() {
    if (std::ifstream file(data_file); file) data_ = json::parse(file);
  }

  json post(const httplib::Request& http) {
    const auto request = json::parse(http.body, nullptr, false);
    if (!request.is_object()) return failure(400, "invalid_json", "the body must be a JSON object");
    const auto key = http.get_header_value("Idempotency-Key");
    const auto sent = http.path + " " + request.dump();
    const std::scoped_lock lock(mutex_);
    if (const auto known = data_["keys"].find(key); known != data_["keys"].end())
      return known->at("request") == sent ? known->at("answer")
                                          : failure(422, "key_reused", "the key was used for another request");
    auto next = data_;
    auto answer = http.path == "/charges" ? charge(next["charges"], request) : refund(next["charges"], request);
    if (!key.empty()) next["keys"][key] = {{"request", sent}, {"answer", answer}};
    save(next);
    data_ = std::move(next);
    return answer;
  }

  json ledger() {
    const std::scoped_lock lock(mutex_);
    std::int64_t balance = 0;
    for (const auto& entry : data_["charges"])
      if (entry.at("refunded") == false) balance += entry.at("amount").get<std::int64_t>();
    return {{"balance", balance}, {"charges", data_["charges"]}};
  }

 private:
  /// Replaces the file in one step, so that a kill leaves either the old data or the new.
  static void save(const json& data) {
    const auto unfinished = std::string(data_file) + ".new";
    std::ofstream file(unfinished);
    file.exceptions(std::ios::failbit | std::ios::badbit);
    file << data << std::flush;
    std::filesystem::rename(unfinished, data_file);
  }

  std::mutex mutex_;
  json data_{{"charges", json::array()}, {"keys", json::object()}};
};

}  // namespace

int main() try {
  const char* const port = std::getenv("PORT");  // NOLINT(concurrency-mt-unsafe): no thread has started
  if (port == nullptr) {
    std::cerr << "set PORT to the port to listen on\n";
    return 2;
  }
  Bank bank;
  httplib::Server server;
  server.set_socket_options([](int socket) {  // the port may have been used a moment ago
    const int yes = 1;
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  });
  server.set_keep_alive_max_count(1);  // an idle connection would occupy one of the server's few threads
  server.Post("/charges|/refunds", [&](const httplib::Request& request, httplib::Response& response) {
    const auto answer = bank.post(request);
    response.status = answer.at("status").get<int>();
    response.set_content(answer.at("body").dump(), "application/json");
  });
  server.Get("/ledger", [&](const httplib::Request&, httplib::Response& response) {
    response.set_content(bank.ledger().dump(2) + "\n", "application/json");
  });
  if (server.listen("127.0.0.1", std::stoi(port))) return 0;
  std::cerr << "cannot listen on port " << port << "\n";
  return 1;
} catch (const std::exception& error) {
  std::cerr << "PORT or " << data_file << " is invalid: " << error.what() << "\n";
  return 2;
}
