#include "actors/security/user_table.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <tuple>
#include <utility>

#include "messages/codec/shallow_json.hpp"
#include "messages/remoting/access_bodies.hpp"

namespace cafmq::gateway {

namespace {

/// The parts of a user by name, each as a text that can be compared. A missing part is empty.
using user_parts = std::map<std::string, std::string>;

std::string part_name(const access_entry& entry) {
  return (entry.is_default ? "Default " : "Custom ") + entry.resource;
}

/// Under equal stamps the greater text wins, which is the more restrictive one.
user_parts parts_of(const access_user& user) {
  user_parts result{{"password", user.secret},
                    {"userType", user.is_super ? "0" : "1"},
                    {"userStatus", user.is_enabled ? "0" : "1"}};
  for (const auto& entry : user.entries)
    result[part_name(entry)] =
      (entry.allows ? "allow " : "deny ") + std::to_string(entry.actions) + " " + entry.sources;
  return result;
}

std::string_view value_in(const user_parts& parts, const std::string& name) {
  const auto found = parts.find(name);
  return found == parts.end() ? std::string_view{} : found->second;
}

template <class... Maps>
std::set<std::string> keys_in(const Maps&... maps) {
  std::set<std::string> result;
  const auto add = [&](const auto& map) {
    for (const auto& one : map)
      result.insert(one.first);
  };
  (add(maps), ...);
  return result;
}

void copy_parts(const std::set<std::string>& names, const access_user& from, access_user& into) {
  if (names.contains("password")) into.secret = from.secret;
  if (names.contains("userType")) into.is_super = from.is_super;
  if (names.contains("userStatus")) into.is_enabled = from.is_enabled;
  const auto is_named = [&](const access_entry& one) { return names.contains(part_name(one)); };
  std::erase_if(into.entries, is_named);
  std::ranges::copy_if(from.entries, std::back_inserter(into.entries), is_named);
}

nlohmann::json stamp_data(const change_stamp& stamp) {
  return {{"time", stamp.time}, {"origin", stamp.origin}};
}

change_stamp stamp_in(const nlohmann::json& data) {
  constexpr std::int64_t time_max = INT64_MAX / 2; // later changes must be able to exceed it
  return {std::min(data.at("time").get<std::int64_t>(), time_max),
          data.at("origin").get<std::string>()};
}

} // namespace

const change_stamp& user_table::user_stamps::of(const std::string& part) const {
  const auto found = parts.find(part);
  return found == parts.end() ? life : found->second;
}

caf::expected<user_table> user_table::read(std::string_view text, wall_time_ms modified) try {
  const auto list = remoting::read_access_file(text);
  if (!list) return list.error();
  user_table result;
  for (const auto& [name, user] : list->users) {
    result.store(name, &user);
    result.stamps_[name].life.time = modified / 1'000 + 1; // seconds stay below all milliseconds
  }
  const auto versions = parse_shallow_json(text).value("versions", nlohmann::json::object());
  for (const auto& user : versions.items()) {
    auto& stamps = result.stamps_[user.key()];
    stamps.life = stamp_in(user.value());
    for (const auto& part : user.value().at("parts").items())
      stamps.parts[part.key()] = stamp_in(part.value());
  }
  return result;
} catch (const nlohmann::json::exception& problem) {
  return make_error(errc::invalid_parameter,
                    std::string{"the versions cannot be read: "} + problem.what());
}

std::string user_table::text() const {
  auto file = nlohmann::json::parse(remoting::access_file(list_));
  auto& versions = file["versions"] = nlohmann::json::object();
  for (const auto& [name, stamps] : stamps_) {
    auto& user = versions[name] = stamp_data(stamps.life);
    auto& parts = user["parts"] = nlohmann::json::object();
    for (const auto& [part, stamp] : stamps.parts)
      parts[part] = stamp_data(stamp);
  }
  return file.dump(1) + "\n";
}

std::string user_table::creator_of(const std::string& name) const {
  return find(name) == nullptr ? std::string{} : stamps_.at(name).life.origin;
}

const access_user* user_table::find(const std::string& name) const {
  const auto found = list_.users.find(name);
  return found == list_.users.end() ? nullptr : &found->second;
}

void user_table::store(const std::string& name, const access_user* user) {
  if (user == nullptr) return static_cast<void>(list_.users.erase(name));
  auto& stored = list_.users[name] = *user;
  std::ranges::sort(stored.entries, [](const access_entry& one, const access_entry& other) {
    return std::tie(one.is_default, one.resource) < std::tie(other.is_default, other.resource);
  });
}

void user_table::add_initial(const std::string& name, const access_user& user) {
  if (stamps_.try_emplace(name).second) store(name, &user);
}

std::int64_t user_table::latest_time() const {
  std::int64_t result = 0;
  for (const auto& [name, stamps] : stamps_) {
    result = std::max(result, stamps.life.time);
    for (const auto& [part, stamp] : stamps.parts)
      result = std::max(result, stamp.time);
  }
  return result;
}

void user_table::change(const std::string& name, const access_user* user, change_stamp now) {
  const auto* before = find(name);
  if (before == nullptr && user == nullptr) return;
  now.time = std::max(now.time, latest_time() + 1);
  if (before == nullptr || user == nullptr) {
    stamps_[name] = {std::move(now)};
  } else {
    const auto old_parts = parts_of(*before), new_parts = parts_of(*user);
    for (const auto& part : keys_in(old_parts, new_parts))
      if (value_in(old_parts, part) != value_in(new_parts, part)) stamps_[name].parts[part] = now;
  }
  store(name, user);
}

bool user_table::merge_parts(const std::string& name, const access_user& theirs,
                             const user_stamps& stamps) {
  auto& own = stamps_.at(name);
  auto merged = *find(name);
  if (own == stamps && merged == theirs) return false;
  const auto own_parts = parts_of(merged), their_parts = parts_of(theirs);
  std::set<std::string> taken;
  for (const auto& part : keys_in(own_parts, their_parts, stamps.parts)) {
    const auto own_value = value_in(own_parts, part), their_value = value_in(their_parts, part);
    if (std::tie(stamps.of(part), their_value) <= std::tie(own.of(part), own_value)) continue;
    if (stamps.parts.contains(part)) own.parts[part] = stamps.of(part);
    if (their_value != own_value) taken.insert(part);
  }
  copy_parts(taken, theirs, merged);
  store(name, &merged);
  return !taken.empty();
}

std::vector<std::string> user_table::merge(const user_table& other) {
  std::vector<std::string> changed;
  for (const auto& [name, stamps] : other.stamps_) {
    const auto own = stamps_.find(name);
    const auto* theirs = other.find(name);
    const auto* before = find(name);
    if (own != stamps_.end() && stamps.life < own->second.life) continue;
    if (own == stamps_.end() || own->second.life < stamps.life || theirs == nullptr) {
      if (theirs != nullptr || before != nullptr) changed.push_back(name);
      stamps_[name] = stamps;
      store(name, theirs);
    } else if (before != nullptr && merge_parts(name, *theirs, stamps)) {
      changed.push_back(name);
    }
  }
  return changed;
}

} // namespace cafmq::gateway
