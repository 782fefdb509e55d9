#include "actors/broker/metadata_store/checkpoint_files.hpp"

#include <cassert>
#include <charconv>

#include "actors/broker/metadata_store/checked_files.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/codec/text_checksum.hpp"

//   {"logCheckpoint":"<end> <position> <CRC of the record> <CRC of the rest of the file>",

namespace cafmq {

namespace {

std::string mark_opening() { return std::string{"{\""} + checkpoint_key + "\":\""; }

std::uint32_t crc_of_text(std::string_view text) {
  return crc32({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
}

/// Takes a number and the text behind it off the front of `text`.
template <class Number>
bool take_field(std::string_view& text, Number& number, std::string_view behind) {
  const auto [rest, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(rest - text.data()));
  if (problem != std::errc{} || !text.starts_with(behind)) return false;
  text.remove_prefix(behind.size());
  return true;
}

struct marked_text {
  log_mark mark{};
  std::uint32_t crc = 0; ///< that `rest` should have
  std::string_view rest{};
};

std::optional<marked_text> split_mark(std::string_view text) {
  const auto opening = mark_opening();
  if (!text.starts_with(opening)) return std::nullopt;
  marked_text result{.rest = text.substr(opening.size())};
  auto& [mark, crc, rest] = result;
  const bool is_read = take_field(rest, mark.end.value, " ")
                       && take_field(rest, mark.position.value, " ")
                       && take_field(rest, mark.crc, " ") && take_field(rest, crc, "\",");
  return is_read ? std::optional{result} : std::nullopt;
}

} // namespace

std::string with_mark(std::string_view text, const log_mark& mark) {
  assert(text.starts_with('{'));
  text.remove_prefix(1);
  return (mark_opening() + std::to_string(mark.end.value) + ' '
          + std::to_string(mark.position.value) + ' ' + std::to_string(mark.crc) + ' '
          + std::to_string(crc_of_text(text)) + "\",")
    .append(text);
}

std::optional<log_mark> mark_in(std::string_view text) {
  const auto found = split_mark(text);
  return found && found->crc == crc_of_text(found->rest) ? std::optional{found->mark}
                                                         : std::nullopt;
}

std::optional<std::string> repair_marked(const std::string& text) {
  constexpr std::size_t mark_bytes_max = 100;
  if (const auto found = split_mark(text))
    if (std::string rest{found->rest}; correct_by_crc(rest, found->crc))
      return with_mark('{' + rest, {}); // as old as can be, so that the log overrules it
  return correct_by_trial(text, mark_bytes_max,
                          [](std::string_view one) { return mark_in(one).has_value(); });
}

/// An editor may have moved the key, and a disk may have changed some of its letters.
bool has_traces_of_mark(std::string_view text) {
  constexpr std::size_t searched_bytes = 64, changed_bytes_max = 4;
  const auto opening = mark_opening();
  std::size_t equal = 0;
  for (std::size_t i = 0; i < std::min(opening.size(), text.size()); ++i)
    equal += text[i] == opening[i] ? 1U : 0U;
  return equal + changed_bytes_max >= opening.size()
         || text.substr(0, searched_bytes).find('"' + std::string{checkpoint_key} + '"')
              != std::string_view::npos;
}

void checkpoint_files::note_stored(file which, std::string_view text) {
  auto& one = at(which);
  one.bytes = text.size();
  one.mark = mark_in(text);
  one.logged_bytes = 0;
}

void checkpoint_files::note_logged(std::size_t bytes) {
  for (auto& one : files_)
    one.logged_bytes += bytes;
}

bool checkpoint_files::is_due(file which, urgency how, const std::optional<log_mark>& mark) const {
  const auto& one = at(which);
  // The next start goes by whether a file has a mark.
  if (exists(which) && one.mark.has_value() != mark.has_value()) return true;
  if (how == urgency::stopping && exists(which) && one.mark != mark) return true;
  return one.is_changed
         && (how != urgency::amortized || one.bytes <= small_bytes + one.logged_bytes);
}

} // namespace cafmq
