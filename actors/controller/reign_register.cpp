#include "actors/controller/reign_register.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>
#include <iterator>
#include <utility>

#include "actors/controller/raft/raft_codec.hpp"
#include "actors/support/expensive_checks.hpp"

namespace cafmq {

namespace {

// Controllers of release 1.2 must read the same log and snapshots, in a rolling upgrade or after a
// downgrade. Their format has no room for further fields, so:
//
// - The quorum is a suffix of each copy id. They take it for a power failure of all members, and
//   wait for all of them, which is safe.
// - A `replica_record` is a command that they ignore. In a snapshot it is a reign of epoch 0, which
//   they overwrite with the real one that follows.
// - The flags of a reign are a negative revision in its command, where they ignore the revision. In
//   a snapshot, a further reign of epoch 0 has that revision, and precedes the `replica_record`.
// - They ignore `pin_master`. Release 1.3 does so, too, and also ignores the flags.

constexpr std::uint64_t element_bytes_min = 16;
constexpr std::string_view quorum_mark = "/quorum=";
constexpr std::int64_t forced_flag = 1, pinned_flag = 2;
enum command_kind : std::uint8_t { begins, changes, forgets, records, pins_master };

std::int64_t flags_of(const registered_reign& one) {
  return (one.is_forced ? forced_flag : 0) | (one.is_pinned ? pinned_flag : 0);
}

void read_flags(std::int64_t revision, registered_reign& to) {
  const auto flags = -std::clamp<std::int64_t>(revision, -INT64_MAX, 0);
  to.is_forced = (flags & forced_flag) != 0;
  to.is_pinned = (flags & pinned_flag) != 0;
}

void add_members(field_writer& to, const std::vector<std::int64_t>& members,
                 const std::vector<std::string>& copy_ids, std::int32_t quorum) {
  const auto suffix = quorum > 0 ? std::string{quorum_mark} + std::to_string(quorum) : "";
  to.add(std::uint64_t{members.size()});
  for (std::size_t i = 0; i < members.size(); ++i) {
    to.add(members[i]);
    to.add(std::string_view{(i < copy_ids.size() ? copy_ids[i] : "") + suffix});
  }
}

/// Returns the quorum.
std::int32_t read_members(field_reader& from, std::vector<std::int64_t>& members,
                          std::vector<std::string>& copy_ids) {
  std::int32_t quorum = 0;
  for (auto count = from.count(element_bytes_min); count > 0; --count) {
    members.push_back(from.signed_number());
    auto& id = copy_ids.emplace_back(from.text());
    if (const auto mark = id.rfind(quorum_mark); mark != std::string::npos) {
      std::from_chars(id.data() + mark + quorum_mark.size(), id.data() + id.size(), quorum);
      id.resize(mark);
    }
  }
  return quorum;
}

void add_reign(field_writer& to, const registered_reign& one) {
  to.add(one.reign.broker.value);
  to.add(one.reign.epoch);
  to.add(one.reign.master);
  to.add(one.reign.address);
  to.add(one.reign.revision);
  add_members(to, one.reign.in_sync, one.copy_ids, one.quorum);
  to.add(one.master_life);
  to.add(one.waits_for_copies);
  to.add(std::uint64_t{one.former_members.size()});
  for (const auto member : one.former_members)
    to.add(member);
}

registered_reign read_reign(field_reader& from) {
  registered_reign one;
  one.reign.broker.value = from.text();
  one.reign.epoch = from.signed_number();
  one.reign.master = from.signed_number();
  one.reign.address = from.text();
  one.reign.revision = from.signed_number();
  one.quorum = read_members(from, one.reign.in_sync, one.copy_ids);
  one.master_life = from.text();
  one.waits_for_copies = from.flag();
  for (auto count = from.count(sizeof(std::int64_t)); count > 0; --count)
    one.former_members.push_back(from.signed_number());
  return one;
}

void add_record(field_writer& to, const replica_record& record) {
  registered_reign entry;
  entry.reign.broker = record.broker;
  entry.reign.address = record.log_id;
  for (const auto& [id, address] : record.addresses) {
    entry.reign.in_sync.push_back(id);
    entry.copy_ids.push_back(address);
  }
  add_reign(to, entry);
}

replica_record record_in(const registered_reign& entry) {
  replica_record record{entry.reign.broker, entry.reign.address};
  for (std::size_t i = 0; i < entry.copy_ids.size(); ++i)
    record.addresses[entry.reign.in_sync[i]] = entry.copy_ids[i];
  return record;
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
  field_writer out;
  if (const auto* begin = std::get_if<begin_reign>(&command)) {
    out.add(std::uint64_t{begins});
    out.add(begin->former_epoch);
    out.add(begin->former_revision);
    auto next = begin->next;
    next.reign.revision = -flags_of(next);
    add_reign(out, next);
  } else if (const auto* retired = std::get_if<forget_reign>(&command)) {
    out.add(std::uint64_t{forgets});
    out.add(retired->broker.value);
  } else if (const auto* record = std::get_if<replica_record>(&command)) {
    out.add(std::uint64_t{records});
    add_record(out, *record);
  } else if (const auto* pin = std::get_if<pin_master>(&command)) {
    out.add(std::uint64_t{pins_master});
    out.add(pin->broker.value);
    out.add(pin->epoch);
  } else {
    const auto* set = std::get_if<change_replica_set>(&command);
    const auto& change = set != nullptr ? set->change : std::get<change_in_sync>(command);
    out.add(std::uint64_t{changes});
    out.add(change.broker.value);
    out.add(change.epoch);
    out.add(change.revision);
    add_members(out, change.in_sync, change.copy_ids, set != nullptr ? set->quorum : 0);
  }
  return out.take();
}

std::string reign_register::apply(std::string_view command) {
  field_reader in{command};
  bool is_done = false;
  if (const auto kind = in.number_in(begins, pins_master); kind == forgets) {
    const broker_name retired{in.text()};
    is_done = in.is_done() && reigns_.erase(retired) > 0;
    if (is_done) replicas_.erase(retired);
  } else if (kind == begins) {
    begin_reign begin;
    begin.former_epoch = in.signed_number();
    begin.former_revision = in.signed_number();
    begin.next = read_reign(in);
    read_flags(begin.next.reign.revision, begin.next);
    is_done = in.is_done() && carry_out(std::move(begin));
  } else if (kind == records) {
    const auto record = record_in(read_reign(in));
    is_done = in.is_done() && reigns_.contains(record.broker);
    if (is_done) replicas_[record.broker] = record;
  } else if (kind == pins_master) {
    const auto found = reigns_.find(broker_name{in.text()});
    const auto epoch = in.signed_number();
    is_done = in.is_done() && found != reigns_.end() && found->second.reign.epoch == epoch;
    if (is_done) found->second.is_pinned = true;
  } else {
    change_in_sync change;
    change.broker.value = in.text();
    change.epoch = in.signed_number();
    change.revision = in.signed_number();
    const auto quorum = read_members(in, change.in_sync, change.copy_ids);
    is_done = in.is_done() && carry_out(std::move(change), quorum);
  }
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(reigns_, is_valid_entry));
  return is_done ? "done" : "";
}

bool reign_register::carry_out(begin_reign command) {
  auto& next = command.next;
  const auto* former = find(next.reign.broker);
  const auto epoch = former == nullptr ? 0 : former->reign.epoch;
  const auto revision = former == nullptr ? 0 : former->reign.revision;
  if (epoch != command.former_epoch || revision != command.former_revision) return false;
  if (next.reign.epoch <= epoch || !is_sound(next.reign.master, next.reign.in_sync)) return false;
  if (next.reign.epoch > master_epoch_max) return false;
  assert(next.copy_ids.size() == next.reign.in_sync.size());
  next.reign.revision = revision + 1;
  if (former != nullptr && former->reign.master == next.reign.master)
    next.is_pinned |= former->is_pinned;
  next.former_members = former_members(former, next.reign.in_sync);
  reigns_.insert_or_assign(next.reign.broker, std::move(next));
  return true;
}

bool reign_register::carry_out(change_in_sync command, std::int32_t quorum) {
  const auto found = reigns_.find(command.broker);
  if (found == reigns_.end()) return false;
  auto& now = found->second.reign;
  if (now.epoch != command.epoch || now.revision != command.revision) return false;
  if (!is_sound(now.master, command.in_sync)) return false;
  assert(command.copy_ids.size() == command.in_sync.size());
  found->second.former_members = former_members(&found->second, command.in_sync);
  now.in_sync = std::move(command.in_sync);
  found->second.copy_ids = std::move(command.copy_ids);
  found->second.quorum = quorum;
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
  std::vector<registered_reign> marks;
  for (const auto& [broker, one] : reigns_) {
    if (flags_of(one) == 0) continue;
    auto& mark = marks.emplace_back().reign;
    mark.broker = broker;
    mark.revision = -flags_of(one);
  }
  field_writer out;
  out.add(std::uint64_t{marks.size() + replicas_.size() + reigns_.size()});
  for (const auto& one : marks)
    add_reign(out, one);
  for (const auto& [broker, record] : replicas_)
    add_record(out, record);
  for (const auto& [broker, one] : reigns_)
    add_reign(out, one);
  return out.take();
}

bool reign_register::restore(std::string_view image) {
  field_reader in{image};
  reign_register read;
  std::map<broker_name, std::int64_t> marks;
  for (auto count = in.count(element_bytes_min); count > 0; --count) {
    auto one = read_reign(in);
    read_flags(marks[one.reign.broker], one);
    if (one.reign.revision < 0)
      marks[one.reign.broker] = one.reign.revision;
    else if (one.reign.epoch == 0)
      read.replicas_[one.reign.broker] = record_in(one);
    else
      read.reigns_[one.reign.broker] = one;
  }
  if (!in.is_done()) return false;
  if (!std::ranges::all_of(read.reigns_, is_valid_entry)) return false;
  *this = std::move(read);
  return true;
}

} // namespace cafmq
