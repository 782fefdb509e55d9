#include "messages/codec/key_copies.hpp"

#include <algorithm>
#include <charconv>

#include "messages/codec/properties.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

std::optional<std::pair<std::int64_t, std::int64_t>> two_numbers_in(std::string_view text) {
  std::pair<std::int64_t, std::int64_t> both;
  const auto* end = text.data() + text.size();
  const auto first = std::from_chars(text.data(), end, both.first);
  if (first.ec != std::errc{} || first.ptr == end || *first.ptr != '-') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, end, both.second);
  if (second.ec != std::errc{} || second.ptr != end || both.second == INT64_MAX)
    return std::nullopt;
  return both;
}

} // namespace

key_origin origin_of(const record_view& record) {
  const auto stated = two_numbers_in(find_property(record.properties, key_origin_property));
  return stated ? key_origin{stated->first, stated->second}
                : key_origin{record.store_timestamp, record.position.value};
}

send_batch key_copies_for(const local_queue& queue) {
  send_batch batch;
  batch.producer_group.value = key_copy_group;
  batch.topic = queue.topic;
  batch.queue = queue.id;
  batch.count = 0;
  batch.any_type = true;
  return batch;
}

caf::expected<void> append_key_copy(byte_block::bytes& drafts, const record_view& record,
                                    key_origin origin) {
  auto properties = properties_without(
    record.properties, [](std::string_view name) { return name == key_origin_property; });
  append_property(properties, key_origin_property,
                  std::to_string(origin.time) + "-" + std::to_string(origin.position));
  if (properties.size() > properties_bytes_max)
    return make_error(errc::message_illegal,
                      "the message at offset " + std::to_string(record.offset.value) + " of topic "
                        + std::string{record.topic}
                        + " has too many properties to be copied; write its key again");
  std::vector<std::uint8_t> draft;
  encode_copy(draft, record, record.topic, properties);
  drafts.insert(drafts.end(), draft.begin(), draft.end());
  return caf::unit;
}

void newest_of_keys::note(const record_view& record) {
  std::string key{find_property(record.properties, property::keys)};
  if (const auto known = oldest_wanted_.find(key); known != oldest_wanted_.end())
    known->second = std::max(known->second, origin_of(record));
  else if (oldest_wanted_.size() < keys_max_)
    oldest_wanted_.emplace(std::move(key), origin_of(record));
}

void newest_of_keys::note_existing(const record_view& record) {
  auto later = origin_of(record);
  ++later.position;
  auto& known = oldest_wanted_[std::string{find_property(record.properties, property::keys)}];
  known = std::max(known, later);
}

bool newest_of_keys::is_wanted(const record_view& record) const {
  const std::string key{find_property(record.properties, property::keys)};
  const auto known = oldest_wanted_.find(key);
  return key.find_first_not_of(' ') != key.npos
         && (known == oldest_wanted_.end() || origin_of(record) >= known->second);
}

key_copy_progress key_copy_progress::parse(std::string_view text) {
  const auto stated = two_numbers_in(text);
  return stated ? key_copy_progress{stated->first, stated->second} : key_copy_progress{};
}

} // namespace cafmq
