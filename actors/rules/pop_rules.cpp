#include "actors/rules/pop_rules.hpp"

#include <string>

#include "messages/errors.hpp"

namespace cafmq {

caf::error check_pop(const pop_messages& wanted) {
  const auto refuse = [&](const std::string& why) {
    return make_error(errc::invalid_parameter, "group " + wanted.group.value + " pops " + why);
  };
  if (wanted.count_max < 1 || wanted.bytes_max < 1)
    return refuse("no messages; ask for at least one message and byte");
  if (wanted.invisible.count() < 1 || wanted.invisible > invisible_limit)
    return refuse("messages for " + std::to_string(wanted.invisible.count())
                  + " ms; the invisible time must be 1 ms to 12 hours");
  return {};
}

} // namespace cafmq
