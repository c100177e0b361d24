#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

namespace quadrille::contract {

/// The short form derives much from each word, so one missing or misspelled word causes faults far from it. If the
/// file has faults and such a slip, this replaces them by one whose repair gives the word.
void reduce_to_slip(const google::protobuf::FileDescriptor& file, std::vector<Fault>& faults);

}  // namespace quadrille::contract
