#include "tea_events.pb.h"

extern "C" const void* event_descriptor() { return tea::TeaBrewed::descriptor(); }
