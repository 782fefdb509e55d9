#include "actors/broker/metadata_store/checked_files.hpp"

#include <nlohmann/json.hpp>

#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/text_checksum.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// A mark has its own checksum.
std::string as_stored(const std::string& text) {
  return mark_in(text) ? text : with_text_checksum(text);
}

} // namespace

checked_text check_stored(const std::string& stored) {
  if (mark_in(stored)) return {stored};
  if (auto repaired = repair_marked(stored))
    return {std::move(*repaired), checked_text::result::repaired};
  if (has_traces_of_mark(stored)) return {stored, checked_text::result::corrupt};
  return check_text(stored);
}

metadata_files with_checksums(const metadata_files& files, const std::function<void()>& on_repair) {
  auto result = files;
  result.replace = [replace = files.replace](const std::string& name, const std::string& text) {
    return replace(name, as_stored(text));
  };
  result.read = [read = files.read, replace = result.replace,
                 on_repair](const std::string& name) -> caf::expected<std::optional<std::string>> {
    auto stored = read(name);
    if (!stored || !*stored) return stored;
    auto checked = check_stored(**stored);
    if (checked.state == checked_text::result::corrupt && !planted(bug::take_corruption_for_edit)) {
      // Nobody has meant to write that, so it goes the way of any file that cannot be parsed.
      if (!nlohmann::json::accept(checked.text)) return std::optional<std::string>{"?"};
      return make_error(errc::store_corrupt, checksum_failure("config/" + name));
    }
    if (checked.state == checked_text::result::repaired) {
      log::warn("store-file-restored", "config/", name,
                " differed from its checksum in one bit, and is restored. If that was your edit, "
                "repeat it and remove the checksum");
      // Else the next start repairs it again.
      if (!name.ends_with(".bak")) static_cast<void>(replace(name, checked.text));
      on_repair();
    }
    return std::optional{std::move(checked.text)};
  };
  return result;
}

} // namespace cafmq
