#include "steps.hpp"

#include "quadrille/testing.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace @project@ {
namespace {

using namespace quadrille::testing;

}  // namespace
}  // namespace @project@
