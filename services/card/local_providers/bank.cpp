// A card provider for local development. `quadrille dev run` starts it and gives its URL to the participants.
//
//   POST /charges {"amount": 1200, "order": "7"}   200 {"id": "ch_1", "status": "succeeded"}; the status is "pending"
//                                                  for more than 10000 cents, and more than 50000 get 402
//   POST /charges/ch_1/cancel                      withdraws a pending charge; 200 with the charge's id and status
//   POST /refunds {"charge": "ch_1"}               200 {"id": "re_1", "status": "succeeded"}
//   GET  /ledger                                   the charges, and the sum of those that are paid and not refunded
//
// These two stand for the customer, who confirms a pending charge at the bank:
//
//   POST /charges/ch_1/pay                         it succeeds, also after a withdrawal, like a transfer under way
//   POST /charges/ch_1/fail                        it fails
//
// This one stands for the customer's bank, which returns a refund some days later:
//
//   POST /charges/ch_1/fail-refund                 the charge is no longer refunded; its webhook has "refund_failed"
//
// Each result of a charge is posted to $PAYMENT_URL/bank until that answers 200. The header X-Signature has the body's
// HMAC-SHA256 under the key in $WEBHOOK_KEY_FILE. Without these variables, no webhook is sent and no charge is pending.
//
// A repeated Idempotency-Key gets its first answer again. The data is in bank.json in the working folder.
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <openssl/hmac.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <thread>
#include <utility>

namespace {

using nlohmann::json;

constexpr std::int64_t confirmation_limit = 10'000;
constexpr std::int64_t card_limit = 50'000;
constexpr const char* data_file = "bank.json";

json success(const json& id, const json& status) {
  return {{"status", 200}, {"body", {{"id", id}, {"status", status}}}};
}

json failure(int status, const std::string& code, const std::string& message) {
  return {{"status", status}, {"body", {{"error", {{"code", code}, {"message", message}}}}}};
}

bool is_paid(const json& entry) { return entry.value("status", "succeeded") == "succeeded"; }

json charge(json& charges, const json& request, bool may_be_pending) {
  const auto amount = request.value("amount", json());
  if (!amount.is_number_unsigned() || amount == 0)
    return failure(400, "invalid_amount", "amount must be a positive number of cents");
  if (amount.get<std::uint64_t>() > card_limit)
    return failure(402, "card_declined", "the amount exceeds the card's limit");
  const auto id = "ch_" + std::to_string(charges.size() + 1);
  const auto* status = may_be_pending && amount > confirmation_limit ? "pending" : "succeeded";
  charges.push_back({{"id", id},
                     {"order", request.value("order", json())},
                     {"amount", amount},
                     {"status", status},
                     {"refunded", false}});
  return success(id, status);
}

/// `action` is cancel, pay, fail or fail-refund. A charge that has succeeded or failed stays as it is.
json finish(json& charges, const std::string& id, const std::string& action) {
  for (auto& entry : charges) {
    if (entry.at("id") != id) continue;
    if (action == "fail-refund") {
      if (entry.at("refunded") == false) return failure(400, "not_refunded", "the charge has no refund");
      entry["refunded"] = false;
      return success(id, "refund_failed");
    }
    auto& status = entry.emplace("status", "succeeded").first.value();
    if (status == "pending" && action == "cancel") status = "cancelled";
    if (status == "pending" && action == "fail") status = "failed";
    if ((status == "pending" || status == "cancelled") && action == "pay") status = "succeeded";
    return success(id, status);
  }
  return failure(404, "no_such_charge", "the path must have the id of a charge");
}

json refund(json& charges, const json& request) {
  for (auto& entry : charges) {
    if (entry.at("id") != request.value("charge", json())) continue;
    if (!is_paid(entry)) return failure(400, "not_paid", "the charge has not succeeded");
    if (entry.at("refunded") == true) return failure(400, "already_refunded", "the charge is already refunded");
    entry["refunded"] = true;
    return success("re_" + entry.at("id").get<std::string>().substr(3), "succeeded");
  }
  return failure(404, "no_such_charge", "charge must be the id of a charge");
}

/// The charges, the answer to each idempotency key, and the webhooks that are not delivered yet. Thread-safe.
class Bank {
 public:
  explicit Bank(bool sends_webhooks) : sends_webhooks_(sends_webhooks) {
    if (std::ifstream file(data_file); file) data_.update(json::parse(file));
  }

  json post(const httplib::Request& http) {
    const auto request = http.body.empty() ? json::object() : json::parse(http.body, nullptr, false);
    if (!request.is_object()) return failure(400, "invalid_json", "the body must be a JSON object");
    const auto key = http.get_header_value("Idempotency-Key");
    const auto sent = http.path + " " + request.dump();
    const std::scoped_lock lock(mutex_);
    if (const auto known = data_["keys"].find(key); known != data_["keys"].end())
      return known->at("request") == sent ? known->at("answer")
                                          : failure(422, "key_reused", "the key was used for another request");
    auto next = data_;
    auto& charges = next["charges"];
    auto answer = http.path == "/charges"   ? charge(charges, request, sends_webhooks_)
                  : http.path == "/refunds" ? refund(charges, request)
                                            : finish(charges, http.matches[1], http.matches[2]);
    if (sends_webhooks_ && http.path != "/refunds" && answer.at("status") == 200) add_webhook(next, answer.at("body"));
    if (!key.empty()) next["keys"][key] = {{"request", sent}, {"answer", answer}};
    save(next);
    data_ = std::move(next);
    return answer;
  }

  /// The bodies of the webhooks, by their ids.
  json webhooks() {
    const std::scoped_lock lock(mutex_);
    return data_["webhooks"];
  }

  void remove_webhook(const std::string& id) {
    const std::scoped_lock lock(mutex_);
    data_["webhooks"].erase(id);
    save(data_);
  }

  json ledger() {
    const std::scoped_lock lock(mutex_);
    std::int64_t balance = 0;
    for (const auto& entry : data_["charges"])
      if (is_paid(entry) && entry.at("refunded") == false) balance += entry.at("amount").get<std::int64_t>();
    return {{"balance", balance}, {"charges", data_["charges"]}};
  }

 private:
  static void add_webhook(json& data, const json& charge) {
    const auto status = charge.at("status").get<std::string>();
    if (status == "pending") return;
    const auto id = charge.at("id").get<std::string>() + "." + status;
    data["webhooks"][id] = {{"id", id}, {"data", {{"charge_id", charge.at("id")}, {"status", status}}}};
  }

  /// Replaces the file in one step, so that a kill leaves either the old data or the new.
  static void save(const json& data) {
    const auto unfinished = std::string(data_file) + ".new";
    std::ofstream file(unfinished);
    file.exceptions(std::ios::failbit | std::ios::badbit);
    file << data << std::flush;
    std::filesystem::rename(unfinished, data_file);
  }

  const bool sends_webhooks_;
  std::mutex mutex_;
  json data_{{"charges", json::array()}, {"keys", json::object()}, {"webhooks", json::object()}};
};

std::string signature_of(const std::string& body, const std::string& key) {
  std::array<unsigned char, 32> digest{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(body.data()),
       body.size(), digest.data(), nullptr);
  std::ostringstream hex;
  for (const int byte : digest) hex << std::hex << std::setw(2) << std::setfill('0') << byte;
  return hex.str();
}

void send_webhooks(const std::stop_token& stopping, Bank& bank, const std::string& url, const std::string& key) {
  using namespace std::chrono_literals;
  while (!stopping.stop_requested()) {
    const auto webhooks = bank.webhooks();
    bool has_failed = false;
    for (const auto& webhook : webhooks) {
      const auto body = webhook.dump();
      const auto response =
          httplib::Client(url).Post("/bank", {{"X-Signature", signature_of(body, key)}}, body, "application/json");
      if (response && response->status == 200)
        bank.remove_webhook(webhook.at("id"));
      else
        has_failed = true;
    }
    std::this_thread::sleep_for(has_failed ? 2s : 100ms);
  }
}

std::string variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread changes the environment
  return value == nullptr ? "" : value;
}

/// Empty if the variable is not set.
std::string webhook_key() {
  const auto file = variable("WEBHOOK_KEY_FILE");
  std::string key;
  if (!file.empty() && !std::getline(std::ifstream(file), key))
    throw std::runtime_error("cannot read a key from " + file);
  return key;
}

}  // namespace

int main() try {
  const auto port = variable("PORT");
  if (port.empty()) {
    std::cerr << "set PORT to the port to listen on\n";
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);  // the payment service may stop during a webhook
  const auto payment_url = variable("PAYMENT_URL");
  const auto key = webhook_key();
  const bool sends_webhooks = !payment_url.empty() && !key.empty();
  Bank bank(sends_webhooks);
  std::jthread sender;
  if (sends_webhooks) sender = std::jthread(send_webhooks, std::ref(bank), payment_url, key);
  httplib::Server server;
  server.set_socket_options([](int socket) {  // the port may have been used a moment ago
    const int yes = 1;
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  });
  server.set_keep_alive_max_count(1);  // an idle connection would occupy one of the server's few threads
  const auto* paths = "/charges|/refunds|/charges/([^/]+)/(cancel|pay|fail|fail-refund)";
  server.Post(paths, [&](const httplib::Request& request, httplib::Response& response) {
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
  std::cerr << "PORT, WEBHOOK_KEY_FILE or " << data_file << " is invalid: " << error.what() << "\n";
  return 2;
}
