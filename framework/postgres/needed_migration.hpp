#pragma once

namespace quadrille::postgres {

/// The newest migration of framework/ that this program relies on.
inline constexpr const char* needed_migration = "framework/0048_isolated_steps.sql";

}  // namespace quadrille::postgres
