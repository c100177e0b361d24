#pragma once

#include "operations/lifecycle/person_search.hpp"

/// A step may copy a value while it is erased, and only the original shows whose the copy is. The originals therefore
/// stay in their databases until the search for copies has ended, so that a repeated command can finish that search.
namespace quadrille::lifecycle {

/// Adds what interrupted commands have saved for the same people.
void load_evidence(Evidence& evidence);
/// Saves the values that are about to be erased from the events of this database.
void save_evidence(Transaction& transaction, const Database& database, const Evidence& evidence,
                   const PersonSearch& person);
void delete_evidence(const Evidence& evidence);

}  // namespace quadrille::lifecycle
