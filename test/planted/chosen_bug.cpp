// In the program `cafmq_planted`, the environment variable CAFMQ_PLANTED_BUG chooses the bug.

#include <cstdlib>
#include <iostream>
#include <sstream>
#include <string>

#include "config/planted_bug.hpp"

#ifndef CAFMQ_BUG_NAMES // the build reads them from the enum, in its order
#define CAFMQ_BUG_NAMES ""
#endif

namespace cafmq {

namespace {

bug read_chosen_bug() {
  const char* wanted = std::getenv("CAFMQ_PLANTED_BUG");
  if (wanted == nullptr) return bug::none;
  std::istringstream names{"none " CAFMQ_BUG_NAMES};
  int number = 0;
  for (std::string name; names >> name; ++number)
    if (name == wanted) return static_cast<bug>(number);
  std::cerr << "CAFMQ_PLANTED_BUG: unknown bug " << wanted
            << "; choose one of: " CAFMQ_BUG_NAMES "\n";
  std::_Exit(2);
}

const bug chosen_bug = read_chosen_bug();

} // namespace

bool planted(bug which) { return which == chosen_bug; }

} // namespace cafmq
