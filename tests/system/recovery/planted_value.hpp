#pragma once

#include "postgres/array_text.hpp"
#include "system/recovery/post_system.hpp"

namespace quadrille {

/// Plants a value of the customer c-1, and searches for it.
class PlantedValue : public PostSystem {
 protected:
  static constexpr const char* planted = "zelda.planted@example.com";
  static constexpr const char* bystander = "yuri.bystander@example.com";

  static nlohmann::json order_of(const std::string& order, const std::string& customer, const std::string& email) {
    return {{"order_id", order},
            {"customer_id", customer},
            {"email", email},
            {"address", {{"street", email + " road"}, {"postcode", 54321}}}};
  }
  std::vector<std::string> erasing(bool apply = true) {
    auto arguments = on_deployment({"erase"}, {"--reference", "customer_id=c-1"});
    if (apply) arguments.insert(arguments.end(), {"--apply", "--who", "ann", "--why", "request 4711"});
    return arguments;
  }

  /// The tables, streams and logs that have the value.
  std::set<std::string> places_of(const std::string& value, const std::vector<std::string>& streams = {"EVT"}) {
    std::set<std::string> places;
    const auto search = [&](const std::string& place, const std::string& text) {
      if (text.find(value) != std::string::npos || text.find(postgres::to_bytea(value).substr(2)) != std::string::npos)
        places.insert(place);
    };
    for (const auto& service : system_->services()) {
      const auto& name = service.participant;
      std::istringstream tables(
          sql("SELECT string_agg(schemaname || '.' || tablename, ' ') FROM pg_tables WHERE schemaname NOT IN "
              "('pg_catalog', 'information_schema')",
              name));
      for (std::string table; tables >> table;)
        search(name + " " + table, sql("SELECT string_agg(t::text, ' ') FROM " + table + " t", name));
      search(name + " log", content(system_->log(name)));
    }
    for (const auto& stream : streams)
      for (const auto& message : messages_in(stream))
        search(stream, message.subject + nlohmann::json(message.headers).dump() + message.payload);
    return places;
  }
};

}  // namespace quadrille
