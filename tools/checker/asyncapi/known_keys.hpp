#pragma once

#include "checker/asyncapi/documents.hpp"

namespace quadrille::asyncapi {

/// The objects of a document that decide its connections.
enum class ObjectKind : std::uint8_t { document, channel, operation, reply };

/// Warns of each key that the specification does not define for the object, except extensions.
void report_unknown_keys(Documents& documents, const Value& object, ObjectKind kind, bool version_2,
                         const std::string& service);

}  // namespace quadrille::asyncapi
