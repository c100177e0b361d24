#include "app/recovery/event_shapes.hpp"

#include "app/recovery/query.hpp"
#include "contract/shapes.hpp"
#include "postgres/array_text.hpp"

#include <google/protobuf/descriptor.h>

#include <array>

namespace quadrille::recovery {

void require_same_shapes(Store& store, const runtime::Part& part) {
  const auto shapes = contract::shapes_of(part.model(), *part.participant().contract().file()->pool());
  const auto transaction = store.begin();
  // Before its first event, a contract may change freely.
  query(*transaction,
        "DELETE FROM quadrille.shapes WHERE NOT EXISTS (SELECT FROM quadrille.events) AND "
        "NOT EXISTS (SELECT FROM quadrille.applied) AND NOT EXISTS (SELECT FROM quadrille.waiting)");
  for (const auto& row : query(*transaction, "SELECT type, number, name, kind FROM quadrille.shapes ORDER BY 1, 2")) {
    const auto fault = contract::misreading(row[0], {row[1], row[2], row[3]}, shapes);
    if (fault.empty()) continue;
    throw Error(Disposition::stop,
                "this program would misread stored events, because " + fault +
                    "; restore that field, and give a new one another name and number. If no event has the field, run: "
                    "DELETE FROM quadrille.shapes WHERE type = '" +
                    row[0] + "'");
  }
  std::array<Texts, 4> columns;
  for (const auto& [type, members] : shapes)
    for (const auto& member : members) {
      columns[0].push_back(type);
      columns[1].push_back(member.number);
      columns[2].push_back(member.name);
      columns[3].push_back(member.kind);
    }
  Texts arrays;
  for (const auto& column : columns) arrays.push_back(postgres::array_of(column));
  query(*transaction,
        "INSERT INTO quadrille.shapes SELECT * FROM unnest($1::text[], $2::integer[], $3::text[], $4::text[]) "
        "ON CONFLICT (type, number, name) DO NOTHING",
        arrays);
  transaction->commit();
}

}  // namespace quadrille::recovery
