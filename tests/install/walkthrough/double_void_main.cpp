#include "install/walkthrough/double_void.hpp"
#include "quadrille/quadrille.hpp"

int main(int argc, char** argv) { return quadrille::run<shop::payment::DoubleVoidService>(argc, argv); }
