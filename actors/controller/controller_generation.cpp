#include "actors/controller/controller_generation.hpp"

#include <algorithm>

#include "actors/controller/raft/raft_codec.hpp"

namespace cafmq {

namespace {

// Commands of the register and Raft messages begin with smaller numbers.
constexpr std::uint64_t generation_mark = 100;

} // namespace

std::uint64_t controller_generation::place_of(std::int64_t id) const {
  const auto found = std::ranges::find(members, id, &controller_member::id);
  return found == members.end() ? 0 : static_cast<std::uint64_t>(found - members.begin()) + 1;
}

std::vector<std::string> controller_generation::addresses() const {
  std::vector<std::string> result(members.size());
  std::ranges::transform(members, result.begin(), &controller_member::address);
  return result;
}

std::string controller_generation::journal_name() const {
  return number == 0 ? "journal" : "journal-" + std::to_string(number);
}

controller_generation configured_generation(const controller_config& config) {
  controller_generation result;
  if (config.joins) return result;
  for (const auto& address : config.controller_peers)
    result.members.push_back({std::ssize(result.members) + 1, address});
  if (result.members.empty()) result.members.push_back({1, {}});
  result.nonces.resize(result.members.size());
  return result;
}

std::string write_generation(const controller_generation& generation) {
  field_writer out;
  out.add(generation_mark);
  out.add(generation.number);
  out.add(std::uint64_t{generation.members.size()});
  for (std::size_t i = 0; i < generation.members.size(); ++i) {
    out.add(generation.members[i].id);
    out.add(generation.members[i].address);
    out.add(generation.nonces[i]);
  }
  out.add(generation.first_leader);
  out.add(generation.table);
  return out.take();
}

std::optional<controller_generation> read_generation(std::string_view bytes) {
  field_reader in{bytes};
  if (in.number() != generation_mark) return std::nullopt;
  controller_generation result;
  result.number = in.number();
  for (auto left = in.number_in(1, controllers_max); left > 0; --left) {
    result.members.push_back({in.signed_number(), in.text()});
    result.nonces.push_back(in.number());
  }
  result.first_leader = in.signed_number();
  result.table = in.text();
  return in.is_done() ? std::optional{std::move(result)} : std::nullopt;
}

std::string plan_generation(const controller_generation& now, std::int64_t leader,
                            const std::vector<std::string>& addresses,
                            const std::vector<controller_set>& found, controller_generation& next) {
  next = {.number = now.number + 1, .members = {}};
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    const auto& one = found[i];
    const auto who = "controller " + std::to_string(one.id) + " at " + addresses[i];
    const bool waits = one.members.empty();
    const bool is_member = one.members == now.members && now.place_of(one.id) != 0
                           && one.generation == static_cast<std::int64_t>(now.number);
    if (next.place_of(one.id) != 0)
      return who + " has the same id as another controller; give each its own controllerId";
    if (!waits && !is_member)
      return who + " belongs to another set; start it with controllerJoin=true and an empty "
             + "controllerStorePath";
    next.members.push_back({one.id, addresses[i]});
    next.nonces.push_back(waits ? one.nonce : 0);
    if (is_member && (next.first_leader == 0 || one.id == leader)) next.first_leader = one.id;
  }
  if (next.first_leader == 0) next.first_leader = next.members.front().id;
  return {};
}

} // namespace cafmq
