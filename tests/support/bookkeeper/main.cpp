#include "bookkeeper.hpp"
#include "quadrille/quadrille.hpp"

int main(int argc, char** argv) { return quadrille::run<bookkeeper::Bookkeeper>(argc, argv); }
