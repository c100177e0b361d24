#pragma once

namespace quadrille {

/// How long a database connection keeps its server session.
enum class Pooling {
  detect,       ///< transaction if a pooler is detected, otherwise session
  session,      ///< until it is closed
  transaction,  ///< for one transaction, so it must leave no state in the session
};

}  // namespace quadrille
