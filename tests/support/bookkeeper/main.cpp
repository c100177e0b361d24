#include "bookkeeper.hpp"
#include "quadrille/quadrille.hpp"

namespace {

/// With real threads, a query without a lock can lose the update of another step.
struct LockingBookkeeper : bookkeeper::Bookkeeper {
  LockingBookkeeper() { reads_without_lock = false; }
};

}  // namespace

int main(int argc, char** argv) { return quadrille::run<LockingBookkeeper>(argc, argv); }
