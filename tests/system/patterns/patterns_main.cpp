#include "support/patterns/basket/steps.hpp"
#include "support/patterns/claim/steps.hpp"
#include "support/patterns/credit/steps.hpp"
#include "support/patterns/dunning/steps.hpp"
#include "support/patterns/fair/steps.hpp"
#include "support/patterns/fees/steps.hpp"
#include "support/patterns/kiosk/steps.hpp"
#include "support/patterns/loan/steps.hpp"
#include "support/patterns/retail/steps.hpp"
#include "support/patterns/seats/signature.hpp"
#include "support/patterns/seats/steps.hpp"
#include "support/patterns/trip/steps.hpp"

#include <httplib.h>

#include <filesystem>

namespace {

template <class Command>
quadrille::Edge route(const std::string& step, quadrille::Edge edge = {}) {
  edge.command<Command>("/" + step, step);
  return edge;
}

quadrille::Edge provider_route(const std::string& secret) {
  using namespace seats;
  quadrille::Edge edge;
  edge.notice<ConfirmPayment>("/paid", "Confirm", {.id = "id", .data = "data.object", .verify = signed_with(secret)});
  return edge;
}

struct FairOverHttp : fair::Fair {
  FairOverHttp() {
    provider = [](const std::string& action, const std::string& key, const std::string& request, std::int64_t cents) {
      const char* url = std::getenv("FAIR_PROVIDER");
      const httplib::Params form{
          {"action", action}, {"key", key}, {"request", request}, {"cents", std::to_string(cents)}};
      const auto answer = httplib::Client(url == nullptr ? "" : url).Post("/", form);
      if (!answer || answer->status >= 500) throw quadrille::Unknown(request);
      return answer->status == 200;
    };
  }
};

struct KioskOverHttp : kiosk::Kiosk {
  KioskOverHttp() {
    provider = [](const std::string& action, const std::string& key, const std::string& subject) {
      const char* url = std::getenv("FAIR_PROVIDER");
      const httplib::Params form{{"action", action}, {"key", key}, {"subject", subject}};
      const auto answer = httplib::Client(url == nullptr ? "" : url).Post("/kiosk", form);
      if (!answer || answer->status >= 500) throw quadrille::Unknown(action);
      if (answer->status != 200) throw quadrille::Error(quadrille::Disposition::park, answer->body);
      return answer->body;
    };
  }
};

quadrille::Edge fair_routes() {
  auto edge = route<fair::OrderTickets>("Order");
  edge.notice<fair::ConfirmVisit>("/confirmed", "Confirm",
                                  {.id = "id", .data = "data", .verify = [](const auto&) { return true; }});
  return edge;
}

}  // namespace

/// Runs the participant that the program is named after.
int main(int argc, char** argv) {
  using quadrille::run;
  const auto name = std::filesystem::path(argv[0]).filename();
  if (name == "orders") return run<credit::Orders>(argc, argv, route<credit::OpenOrder>("Open"));
  if (name == "customers") return run<credit::Customers>(argc, argv, route<credit::EnrolCustomer>("Enrol"));
  if (name == "claim") return run<claim::Claim>(argc, argv);
  if (name == "cashier") return run<claim::Cashier>(argc, argv);
  if (name == "manager") return run<claim::Manager>(argc, argv);
  if (name == "hall") return run<seats::Hall>(argc, argv, route<seats::BookSeats>("Hold"));
  if (name == "checkout") return run<seats::Checkout>(argc, argv, provider_route("test secret"));
  if (name == "baskets") return run<basket::Baskets>(argc, argv, route<basket::PlaceBasket>("Place"));
  if (name == "fair") return run<FairOverHttp>(argc, argv, fair_routes());
  if (name == "kiosk") return run<KioskOverHttp>(argc, argv);
  if (name == "fees") return run<fees::Fees>(argc, argv, route<fees::AssessFee>("Assess"));
  if (name == "stock") return run<basket::Stock>(argc, argv);
  if (name == "invoices") return run<dunning::Invoices>(argc, argv, route<dunning::IssueInvoice>("Issue"));
  if (name == "quotes") return run<trip::Quotes>(argc, argv, route<trip::AskQuote>("Ask"));
  if (name == "loans")
    return run<loan::Loans>(
        argc, argv,
        route<loan::LendBook>("Lend", route<loan::RenewLoan>("Renew", route<loan::ReturnBook>("TakeBack"))));
  return run<retail::Billing>(argc, argv);
}
