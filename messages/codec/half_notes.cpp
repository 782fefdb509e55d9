#include "messages/codec/half_notes.hpp"

#include <algorithm>
#include <array>
#include <cassert>
#include <charconv>

#include "messages/codec/properties.hpp"

namespace cafmq {

namespace {

constexpr std::string_view note_tag = "d";
/// A letter for each offset of the body.
constexpr std::string_view ends_property = "ENDS";
constexpr std::string_view settled_property = "SETTLED";

constexpr std::array letters{
  std::pair{transaction_end::committed, 'c'},
  std::pair{transaction_end::rolled_back, 'r'},
  std::pair{transaction_end::parked, 'p'},
  std::pair{transaction_end::moved, 'm'},
};

char letter_of(transaction_end end) {
  const auto found = std::ranges::find(letters, end, [](const auto& each) { return each.first; });
  return found == letters.end() ? '-' : found->second;
}

transaction_end end_of(char letter) {
  const auto found =
    std::ranges::find(letters, letter, [](const auto& each) { return each.second; });
  return found == letters.end() ? transaction_end::gone : found->first;
}

/// The numbers of a text, separated by `separator`; what is none is passed over.
std::vector<queue_offset> read_offsets(std::string_view text, char separator) {
  std::vector<queue_offset> offsets;
  while (!text.empty()) {
    const auto piece = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(piece.size() + 1, text.size()));
    std::int64_t value = 0;
    const auto read = std::from_chars(piece.data(), piece.data() + piece.size(), value);
    if (read.ec == std::errc{} && read.ptr == piece.data() + piece.size() && value >= 0)
      offsets.push_back({value});
  }
  return offsets;
}

} // namespace

void encode_note(std::vector<std::uint8_t>& out, const std::vector<ended_half>& ended,
                 const settled_halves& settled, wall_time_ms now) {
  assert(!ended.empty() && ended.size() <= halves_of_note_max);
  std::string body, ends;
  for (const auto& one : ended) {
    if (!body.empty()) body += ',';
    body += std::to_string(one.at.value);
    ends += letter_of(one.end);
  }
  std::string properties;
  append_property(properties, property::tags, note_tag);
  append_property(properties, ends_property, ends);
  append_property(properties, settled_property,
                  std::to_string(settled.halves.value) + " " + std::to_string(settled.notes.value));
  draft note;
  note.topic = half_ends_topic;
  note.born_timestamp = now;
  note.body = body;
  note.properties = properties;
  encode_draft(out, note);
}

half_note read_note(const record_view& note) {
  half_note result;
  const auto ends = find_property(note.properties, ends_property);
  for (const auto at : read_offsets(note.body, ',')) {
    const auto index = result.ended.size();
    result.ended.push_back({at, index < ends.size() ? end_of(ends[index]) : transaction_end::gone});
  }
  const auto settled = read_offsets(find_property(note.properties, settled_property), ' ');
  if (settled.size() == 2) result.settled = {settled[0], settled[1]};
  return result;
}

} // namespace cafmq
