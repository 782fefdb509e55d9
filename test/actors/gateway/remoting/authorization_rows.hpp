#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "messages/access.hpp"

namespace authorization_matrix_test {

using permissions = std::vector<cafmq::access_entry>;
using header = std::map<std::string_view, std::string>;

struct row {
  std::int32_t code = 0;
  permissions needs; ///< all of them; none: any user may
  header fields{};
  std::string body{};
  bool is_for_super_users = false;
};

/// The users of a row. `without-N` has every permission except the N-th that the row needs.
inline cafmq::access_list users_for(const permissions& needs) {
  cafmq::access_list rules;
  rules.users["super"] = {.secret = "s", .is_super = true};
  rules.users["disabled"] = {.secret = "s", .is_super = true, .is_enabled = false};
  rules.users["wrong-secret"] = {.secret = "other", .is_super = true};
  rules.users["unprivileged"] = {.secret = "s"};
  rules.users["permitted"] = {.secret = "s", .entries = needs};
  for (std::size_t i = 0; i < needs.size(); ++i)
    rules.users["without-" + std::to_string(i)] = {
      .secret = "s",
      .entries = {{"*", cafmq::may_all}, {needs[i].resource, needs[i].actions, {}, false}}};
  return rules;
}

} // namespace authorization_matrix_test
