// The tracker: where every saga stands, told from what the participants say. tools/tracker is all of it.
#include "tracker/run.hpp"

int main(int argc, char** argv) { return quadrille::tracker::run(argc, argv); }
