#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/settings.hpp"

namespace cafmq {

/// A key as people are shown it.
struct shown_field {
  std::string_view section;
  std::string_view key;
  std::string value;
  std::string_view unit;
  bool is_default = true;
  std::string_view sentence;
};

/// Whether the value of this key is a password, which nothing may print.
bool is_secret_key(std::string_view key);

/// `values` with a placeholder for each secret that is set. A node refuses it as its first user.
settings without_secrets(settings values);

/// Every key of the sections that are present (node, store and client always go with their roles),
/// with its value in force. Secrets are hidden.
std::vector<shown_field> shown_fields(const settings& values);

/// The same as a JSON configuration that reads back to `values`, secrets included.
std::string to_json(const settings& values);

/// What a node with these sections does, for people: `name server, controller 1, slave 1 of
/// broker-a`. Empty: nothing.
std::string roles_text(const settings& values);

} // namespace cafmq
