#include "support/patterns/mix_steps.hpp"

#include "contract/declared.hpp"
#include "contract/fingerprint.hpp"
#include "contract/orchestration.hpp"
#include "quadrille/detail/provider_stand_in.hpp"
#include "quadrille/detail/step_table.hpp"
#include "quadrille/provider.hpp"
#include "support/patterns/random_participant.hpp"

#include <deque>

namespace patterns {
namespace {

using namespace quadrille;
namespace pb = google::protobuf;

/// Reaches a station's provider through the provider client, or as a vendor's SDK would.
class BankClient {
 public:
  BankClient(const Station& station, const MixSurroundings& surroundings)
      : uses_sdk_(station.uses_sdk),
        surroundings_(surroundings),
        client_("bank", {.keeps_keys = std::chrono::hours(6),
                         .key_header = station.keys == Station::Keys::kept ? "Idempotency-Key" : "",
                         .at_most_once = station.keys == Station::Keys::at_most_once}) {
    network_.serve(&client_);
  }

  /// The status in the answer, or "lost".
  std::string status_after(Step& step, const std::string& verb, const std::string& path) const {
    const auto request = [&](const std::string& key) { return body_of(send(key, verb, path)); };
    if (uses_sdk_)
      return status_in(step.call("bank", verb + " " + path, request, {.keeps_keys = std::chrono::hours(6)}));
    const auto answer = client_.post(step, {"/{}/{}", verb, path});
    return answer.is_lost() ? "lost" : answer.text("status");
  }
  /// A call whose answer the step does not need.
  void call(Step& step, const std::string& verb, const std::string& path) const {
    if (uses_sdk_)
      step.call("bank", verb + " " + path, [&](const std::string& key) { body_of(send(key, verb, path)); },
                {.keeps_keys = std::chrono::hours(6)});
    else
      client_.post(step, {"/{}/{}", verb, path});
  }
  std::string read_status(Reader& reader, const std::string& path) const {
    if (uses_sdk_)
      return status_in(reader.read("bank", "inquire " + path, [&] { return body_of(send("", "inquire", path)); }));
    return client_.inquire(reader, {"/{}/{}", "inquire", path}).text("status");
  }

 private:
  MixBank::Reply send(const std::string& key, const std::string& verb, const std::string& path) const {
    auto reply = surroundings_.send(key, verb, path);
    if (reply.status == MixBank::Reply::lost) throw Unknown(verb);
    return reply;
  }
  static std::string status_in(const std::string& body) { return nlohmann::json::parse(body).value("status", ""); }
  static std::string body_of(const MixBank::Reply& reply) {
    if (reply.status == 429) throw RetryAfter(std::chrono::seconds(5), "too many requests");
    if (reply.status == 503) throw Error(Disposition::retry, "the bank is unreachable");
    if (reply.status != 200) throw Error(Disposition::park, "the bank has refused");
    return reply.body;
  }

  const bool uses_sdk_;
  const MixSurroundings& surroundings_;
  Provider client_;
  detail::ProviderStandIn network_{[this](const std::string& key, const detail::ProviderRequest& request) {
    const auto reply = send(key, request.values.at(0), request.values.at(1));
    return request.receive({reply.status, reply.body});
  }};
};

/// The plain recipes of the guides, with no regard for races or repetitions.
class MixSteps final : public detail::StepsBase {
  using Outcome = detail::Outcome;
  using Signature = detail::Signature;

 public:
  MixSteps(const RandomMix& mix, const pb::ServiceDescriptor& service, const contract::Participant& declared,
           pb::MessageFactory& factory, const MixSurroundings& surroundings)
      : mix_(mix),
        station_(mix.station_at(declared.name)),
        service_(service),
        factory_(factory),
        surroundings_(surroundings),
        fingerprint_(contract::fingerprint(service)),
        bank_(station_, surroundings) {
    for (const auto& step : declared.steps) table_.push_back(row_of(step));
  }

  const pb::ServiceDescriptor& contract() const override { return service_; }
  std::string_view fingerprint() const override { return fingerprint_; }
  std::unique_ptr<Aggregate> new_aggregate() const override { return NewAggregate<Stateless>(); }

 private:
  struct Stateless final : Aggregate {
    void apply(const pb::Message&) override {}
  };

  const detail::StepTable& step_table() const override { return table_; }

  template <auto function, Signature overridden = Signature::trigger>
  static Outcome overload(Participant& self, Signature signature, const detail::StepInput& input) {
    if (signature != overridden) return not_overridden(self, signature, input);
    return (static_cast<MixSteps&>(self).*function)(input.undone != nullptr ? *input.undone : input.trigger,
                                                    input.step);
  }
  static Outcome not_overridden(Participant&, Signature, const detail::StepInput& input) {
    NoCode(input.step);
    return nullptr;
  }

  detail::TableRow row_of(const contract::Step& step) {
    const auto& rpc = *service_.FindMethodByName(step.rpc);
    detail::TableRow row{{factory_.GetPrototype(rpc.output_type())}};
    if (step.kind == v1::COMPENSATION) row.entry.left_empty = {station_.is_shared ? "group" : "id"};
    if (step.may_have_reader())
      row.read = [](Participant& self, const pb::Message& notice, Reader& reader) {
        return static_cast<MixSteps&>(self).read(notice, reader);
      };
    if (step.passes_on) {
      row.entry.reason = reasons_.emplace_back(contract::step_option(rpc).reason());
      return row;
    }
    const std::map<std::string, decltype(row.call)> functions{
        {"Charge", overload<&MixSteps::charge>},
        {"FinishCharge", overload<&MixSteps::finish_charge>},
        {"Refund", overload<&MixSteps::refund, Signature::undone>},
        {"UndoLateCharge", station_.is_pivot ? &overload<&MixSteps::undo_late_charge> : &not_overridden},
        {"Remind", overload<&MixSteps::remind>},
        {"Count", overload<&MixSteps::count>},
        {"Divide", overload<&MixSteps::divide>},
        {"Join", overload<&MixSteps::join>}};
    row.call = functions.at(step.name.substr(0, step.name.size() - station_.number.size()));
    if (step.kind == v1::COMPENSATION)
      row.entry.undone = factory_.GetPrototype(service_.file()->FindMessageTypeByName("Charged" + station_.number));
    if (!step.finishes.empty())
      row.withdraw = [](Participant& self, const pb::Message& pending, Step& running) {
        static_cast<MixSteps&>(self).withdraw_charge(pending, running);
      };
    return row;
  }

  Outcome blank(const std::string& rpc) const {
    return Outcome(factory_.GetPrototype(service_.FindMethodByName(rpc + station_.number)->output_type())->New());
  }
  Outcome result(const std::string& rpc, const std::string& name, const std::string& path,
                 const std::string& reference = "") const {
    auto outcome = blank(rpc);
    const auto* field = contract::field_of_type(*outcome->GetDescriptor(), "random." + name + station_.number);
    auto& event = field == nullptr ? *outcome : *outcome->GetReflection()->MutableMessage(outcome.get(), field);
    set_text(event, "id", order_of(path));
    set_text(event, "group", "all");
    set_text(event, "path", path);
    set_text(event, "next_path", path);
    set_text(event, "reference", reference);
    set_text(event, "reason", "declined");
    return outcome;
  }

  void write(const Body& body, const std::string& mark, Step& step) const {
    step.keep_changes();  // the marks count the runs that commit
    if (body.counts) static_cast<void>(step.add(mark, 1));
    if (body.sql == Body::Sql::insert) step.execute("INSERT INTO marks VALUES ($1)", mark);
    if (body.sql == Body::Sql::unique_insert) step.query("INSERT INTO marks VALUES ($1, true)", mark);
    if (body.sql == Body::Sql::function) step.query<std::optional<std::string>>("SELECT add_mark($1)", mark);
    if (body.sql == Body::Sql::returning &&
        step.query<std::string>("INSERT INTO marks VALUES ($1, true) RETURNING mark", mark).empty())
      throw std::logic_error("an INSERT has returned no row");
  }
  /// Runs the function's body. Its first call has the function's name, and the result is the status of a charge.
  std::string perform(const std::string& function, const std::string& path, Step& step) const {
    const auto body = mix_.body(function, path);
    if (body.writes_first) write(body, function + " " + path, step);
    std::string status;
    if (body.calls > 0 && function == "charge")
      status = bank_.status_after(step, function, path);
    else if (body.calls > 0)
      bank_.call(step, function, path);
    if (body.calls > 1) bank_.call(step, "mail-after-" + function, path);
    if (!body.writes_first) write(body, function + " " + path, step);
    surroundings_.note_function(path, body.calls);
    return status;
  }

  Outcome charge(const pb::Message& trigger, Step& step) const {
    const auto& cause = detail::unwrapped(trigger);
    const auto next = text_in(cause, "next_path");
    const auto path = station_.shape == Station::Shape::fan_out ? text_in(cause, "path")
                      : next.empty()                            ? path_of(cause, 1)
                                                                : next;
    if (station_.shape == Station::Shape::loop && path != path_of(cause, step.round().number))
      surroundings_.complain("step.round() is " + std::to_string(step.round().number) + " for " + path);
    const auto status = perform("charge", path, step);
    const auto reference = status.empty() || status == "lost" ? "" : path;
    if (status == "pending" || (status == "lost" && station_.has_timer))
      return result("Charge", "Pending", path, reference);
    return result("Charge", status.empty() || status == "succeeded" ? book(path, step) : decline(path, step), path,
                  reference);
  }
  Meaning read(const pb::Message& notice, Reader& reader) const {
    const auto path = text_in(notice, "reference");
    if (path.empty()) return reader.succeeded(text_in(notice, "receipt"));  // a deposit
    auto status = text_in(notice, "status");
    if (status.empty()) status = bank_.read_status(reader, path);
    if (status == "pending") return reader.still_open();
    return status == "succeeded" ? reader.succeeded(path) : reader.failed(path);
  }
  Outcome finish_charge(const pb::Message& notice, Step& step) const {
    const auto path = text_in(notice, "reference");
    return result("FinishCharge", step.meaning().has_succeeded() ? book(path, step) : decline(path, step), path, path);
  }
  /// Returns the name of the event, as decline() does.
  std::string book(const std::string& path, Step& step) const {
    perform("book", path, step);
    if (mix_.body("book", path).counts && !(step.take("credit " + order_of(path), 1) && step.take("stock", 1)))
      throw std::logic_error("the credit or the stock is used up");
    return "Charged";
  }
  std::string decline(const std::string& path, Step& step) const {
    perform("decline", path, step);
    step.needs_no_reversal();
    return "Declined";
  }
  void withdraw_charge(const pb::Message& pending, Step& step) const {
    if (const auto path = text_in(pending, "reference"); !path.empty()) perform("withdraw", path, step);
  }

  void pay_back(const std::string& path, Step& step) const {
    perform("refund", path, step);
    if (!mix_.body("book", path).counts) return;
    step.give("credit " + order_of(path), 1);
    step.give("stock", 1);
  }
  Outcome refund(const pb::Message& charged, Step& step) const {
    pay_back(text_in(charged, "path"), step);
    return result("Refund", "Refunded", text_in(charged, "path"));
  }
  Outcome undo_late_charge(const pb::Message& late, Step& step) const {
    pay_back(text_in(late.GetReflection()->GetMessage(late, late.GetDescriptor()->FindFieldByName("result")), "path"),
             step);
    auto undone = blank("UndoLateCharge");
    detail::copy_by_name(late, *undone);
    return undone;
  }

  Outcome remind(const pb::Message&, Step& step) const {
    step.call("remind",
              [&](const std::string& key) {
                if (surroundings_.send(key, "remind", step.key()).status == MixBank::Reply::lost)
                  throw Unknown("remind");
              },
              {.keeps_keys = std::chrono::hours(6)});
    return blank("Remind");
  }

  std::string path_of(const pb::Message& event, std::uint32_t number) const {
    return text_in(event, "id") + "/" + station_.name() + "/" + std::to_string(number);
  }
  Outcome count(const pb::Message& declined, Step& step) const {
    return result("Count", step.round().last ? "Exhausted" : "Repeated", path_of(declined, step.round().number + 1));
  }
  Outcome divide(const pb::Message& trigger, Step&) const {
    const auto id = text_in(trigger, "id");
    auto outcome = result("Divide", "Divided", id);
    for (auto item = mix_.draw("items " + path_of(trigger, 0), 4); item > 0; --item)
      identify(*outcome->GetReflection()->AddMessage(outcome.get(), outcome->GetDescriptor()->field(1)), id,
               path_of(trigger, item));
    return outcome;
  }
  Outcome join(const pb::Message& results, Step&) const {
    const auto& type = *results.GetDescriptor();
    const auto& reflection = *results.GetReflection();
    const bool fails = station_.shape == Station::Shape::fan_out && !mix_.is_orchestrated &&
                       reflection.FieldSize(results, type.field(2)) > 0;
    return result("Join", fails ? "Incomplete" : "Joined",
                  text_in(reflection.GetMessage(results, type.field(0)), "id"));
  }

  const RandomMix& mix_;
  const Station station_;
  const pb::ServiceDescriptor& service_;
  pb::MessageFactory& factory_;
  const MixSurroundings& surroundings_;
  const std::string fingerprint_;
  BankClient bank_;
  std::deque<std::string> reasons_;  ///< the table refers to them
  detail::StepTable table_;
};

}  // namespace

std::unique_ptr<Participant> mix_participant(const RandomMix& mix, const pb::DescriptorPool& pool,
                                             const contract::Participant& declared, pb::MessageFactory& factory,
                                             const MixSurroundings& surroundings) {
  if (declared.orchestration) return random_participant(pool, declared, factory);
  return std::make_unique<MixSteps>(mix, *pool.FindServiceByName(declared.service), declared, factory, surroundings);
}

void set_text(pb::Message& message, const std::string& field, const std::string& value) {
  if (const auto* found = message.GetDescriptor()->FindFieldByName(field))
    message.GetReflection()->SetString(&message, found, value);
}

std::string text_in(const pb::Message& message, const std::string& field) {
  const auto* found = message.GetDescriptor()->FindFieldByName(field);
  return found == nullptr ? "" : message.GetReflection()->GetString(message, found);
}

}  // namespace patterns
