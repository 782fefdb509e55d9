#include "config/planted_bug.hpp"

namespace cafmq {

#ifndef CAFMQ_PLANTED_BUG
#define CAFMQ_PLANTED_BUG none
#endif

bool planted(bug which) { return which == bug::CAFMQ_PLANTED_BUG; }

} // namespace cafmq
