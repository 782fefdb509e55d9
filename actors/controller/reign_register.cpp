#include "actors/controller/reign_register.hpp"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <utility>

#include "actors/controller/register_format_6.hpp"
#include "actors/support/expensive_checks.hpp"
#include "messages/wire/wire_codec.hpp"

namespace cafmq {

namespace {

// A command or a snapshot is the name of its struct and the struct, as wire_codec.hpp writes them.
// Those of format 6 begin with four zero bytes, which would be an empty name.

template <class T>
std::string write_named(const T& value) {
  std::vector<char> bytes;
  wire::writer to{bytes};
  to.write(wire_name(std::type_identity<T>{}));
  to.write(value);
  return {bytes.data(), bytes.size()};
}

bool is_format_6(std::string_view bytes) {
  return bytes.starts_with(std::string_view{"\0\0\0\0", 4});
}

template <class T>
std::optional<T> read_named(std::string_view bytes) {
  wire::reader from{bytes};
  std::string_view name;
  T value{};
  const bool is_read = from.read(name) && name == wire_name(std::type_identity<T>{})
                       && from.read(value) && from.bytes_left() == 0;
  return is_read ? std::optional{std::move(value)} : std::nullopt;
}

template <class... Commands>
std::optional<reign_command> read_command(std::string_view bytes,
                                          std::type_identity<std::variant<Commands...>>) {
  if (is_format_6(bytes)) return format_6::read_command(bytes);
  std::optional<reign_command> command;
  static_cast<void>(((command = read_named<Commands>(bytes)).has_value() || ...));
  return command;
}

/// Those that were in sync before `now`, and are not any more.
std::vector<std::int64_t> former_members(const registered_reign* before,
                                         const std::vector<std::int64_t>& now) {
  if (before == nullptr) return {};
  std::vector<std::int64_t> all, gone;
  std::ranges::set_union(before->former_members, before->reign.in_sync, std::back_inserter(all));
  std::ranges::set_difference(all, now, std::back_inserter(gone));
  return gone;
}

bool is_sound(std::int64_t master, const std::vector<std::int64_t>& in_sync) {
  return std::ranges::is_sorted(in_sync) && std::ranges::binary_search(in_sync, master);
}

bool is_valid_entry(const std::pair<const broker_name, registered_reign>& entry) {
  const auto& one = entry.second.reign;
  return one.epoch > 0 && one.epoch <= master_epoch_max && is_sound(one.master, one.in_sync);
}

} // namespace

std::string write_command(const reign_command& command) {
  return std::visit([](const auto& one) { return write_named(one); }, command);
}

std::string reign_register::apply(std::string_view command) {
  auto read = read_command(command, std::type_identity<reign_command>{});
  const auto carry_out_one = [this](auto& one) { return this->carry_out(std::move(one)); };
  const bool is_done = read && std::visit(carry_out_one, *read);
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(reigns_, is_valid_entry));
  return is_done ? "done" : "";
}

bool reign_register::carry_out(const forget_reign& command) {
  if (reigns_.erase(command.broker) == 0) return false;
  replicas_.erase(command.broker);
  return true;
}

bool reign_register::carry_out(const replica_record& command) {
  if (!reigns_.contains(command.broker)) return false;
  replicas_[command.broker] = command;
  return true;
}

bool reign_register::carry_out(const pin_master& command) {
  const auto found = reigns_.find(command.broker);
  if (found == reigns_.end() || found->second.reign.epoch != command.epoch) return false;
  found->second.is_pinned = true;
  return true;
}

bool reign_register::carry_out(begin_reign command) {
  auto& next = command.next;
  const auto* former = find(next.reign.broker);
  const auto epoch = former == nullptr ? 0 : former->reign.epoch;
  const auto revision = former == nullptr ? 0 : former->reign.revision;
  if (epoch != command.former_epoch || revision != command.former_revision) return false;
  if (next.reign.epoch <= epoch || !is_sound(next.reign.master, next.reign.in_sync)) return false;
  if (next.reign.epoch > master_epoch_max) return false;
  next.reign.revision = revision + 1;
  next.copy_ids.resize(next.reign.in_sync.size());
  if (former != nullptr && former->reign.master == next.reign.master)
    next.is_pinned |= former->is_pinned;
  next.former_members = former_members(former, next.reign.in_sync);
  reigns_.insert_or_assign(next.reign.broker, std::move(next));
  return true;
}

bool reign_register::carry_out(change_in_sync command) {
  const auto found = reigns_.find(command.broker);
  if (found == reigns_.end()) return false;
  auto& now = found->second.reign;
  if (now.epoch != command.epoch || now.revision != command.revision) return false;
  if (!is_sound(now.master, command.in_sync)) return false;
  found->second.former_members = former_members(&found->second, command.in_sync);
  now.in_sync = std::move(command.in_sync);
  found->second.copy_ids = std::move(command.copy_ids);
  found->second.copy_ids.resize(now.in_sync.size());
  found->second.quorum = command.quorum;
  ++now.revision;
  return true;
}

const registered_reign* reign_register::find(const broker_name& broker) const {
  const auto found = reigns_.find(broker);
  return found == reigns_.end() ? nullptr : &found->second;
}

replica_record reign_register::replicas_of(const broker_name& broker) const {
  const auto found = replicas_.find(broker);
  return found == replicas_.end() ? replica_record{broker} : found->second;
}

std::string reign_register::image() const {
  return write_named(register_image{reigns_, replicas_});
}

bool reign_register::restore(std::string_view image) {
  auto read = is_format_6(image) ? format_6::read_image(image) : read_named<register_image>(image);
  if (!read || !std::ranges::all_of(read->masters, is_valid_entry)) return false;
  reigns_ = std::move(read->masters);
  replicas_ = std::move(read->replicas);
  return true;
}

} // namespace cafmq
