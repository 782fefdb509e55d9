#include "actors/controller/register_format_6.hpp"

#include <algorithm>
#include <charconv>

#include "actors/controller/raft/raft_codec.hpp"

namespace cafmq::format_6 {

namespace {

// The format had no room for further fields, so:
//
// - The quorum is a suffix of each copy id.
// - A `replica_record` is a reign of epoch 0, with the log's id as its address and the addresses as
//   its copy ids.
// - The flags of a reign are a negative revision in its command. In a snapshot, a further reign of
//   epoch 0 has that revision, and precedes the others.

constexpr std::uint64_t element_bytes_min = 16;
constexpr std::string_view quorum_mark = "/quorum=";
constexpr std::int64_t forced_flag = 1, pinned_flag = 2;
enum command_kind : std::uint8_t { begins, changes, forgets, records, pins_master };

void read_flags(std::int64_t revision, registered_reign& to) {
  const auto flags = -std::clamp<std::int64_t>(revision, -INT64_MAX, 0);
  to.is_forced = (flags & forced_flag) != 0;
  to.is_pinned = (flags & pinned_flag) != 0;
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

registered_reign read_master(field_reader& from) {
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

replica_record record_in(const registered_reign& entry) {
  replica_record record{entry.reign.broker, entry.reign.address};
  for (std::size_t i = 0; i < entry.copy_ids.size(); ++i)
    record.addresses[entry.reign.in_sync[i]] = entry.copy_ids[i];
  return record;
}

reign_command read_any_command(field_reader& in) {
  switch (in.number_in(begins, pins_master)) {
    case begins: {
      begin_reign begin{in.signed_number(), in.signed_number(), read_master(in)};
      read_flags(begin.next.reign.revision, begin.next);
      return begin;
    }
    case forgets: return forget_reign{{in.text()}};
    case records: return record_in(read_master(in));
    case pins_master: return pin_master{{in.text()}, in.signed_number()};
    default: {
      change_in_sync change{{in.text()}, in.signed_number(), in.signed_number(), {}};
      change.quorum = read_members(in, change.in_sync, change.copy_ids);
      return change;
    }
  }
}

} // namespace

std::optional<reign_command> read_command(std::string_view bytes) {
  field_reader in{bytes};
  auto command = read_any_command(in);
  return in.is_done() ? std::optional{std::move(command)} : std::nullopt;
}

std::optional<register_image> read_image(std::string_view bytes) {
  field_reader in{bytes};
  register_image image;
  std::map<broker_name, std::int64_t> marks;
  for (auto count = in.count(element_bytes_min); count > 0; --count) {
    auto one = read_master(in);
    read_flags(marks[one.reign.broker], one);
    if (one.reign.revision < 0)
      marks[one.reign.broker] = one.reign.revision;
    else if (one.reign.epoch == 0)
      image.replicas[one.reign.broker] = record_in(one);
    else
      image.masters[one.reign.broker] = one;
  }
  return in.is_done() ? std::optional{std::move(image)} : std::nullopt;
}

} // namespace cafmq::format_6
