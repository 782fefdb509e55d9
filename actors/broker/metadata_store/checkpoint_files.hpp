#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "actors/broker/metadata_store/metadata_log.hpp"

namespace cafmq {

/// Adds a first member to the JSON object in `text`, which says that it is the state at `mark`.
std::string with_mark(std::string_view text, const log_mark& mark);
/// nullopt: the file has no mark, or another program or a person has rewritten it since.
std::optional<log_mark> mark_in(std::string_view text);

/// Which of topics.json, subscriptionGroup.json and consumerOffset.json are to be written.
///
/// The log has every change, so a large file waits until the log has grown by the file's size.
/// That keeps the cost of a change independent of the size of the tables.
class checkpoint_files {
public:
  enum class file : std::uint8_t { topics, groups, offsets };
  static constexpr std::array all{file::topics, file::groups, file::offsets};
  /// A file up to this size is written after every change, for those who look into it.
  static constexpr std::size_t small_bytes = std::size_t{32} * 1024;

  enum class urgency : std::uint8_t {
    amortized, ///< the log has all changes
    changed,   ///< it lacks some
    stopping,  ///< files with an old mark too, so that the next start need not read the log
  };

  /// The file was read or written with this text.
  void note_stored(file which, std::string_view text);
  void note_changed(file which) { at(which).is_changed = true; }
  void note_logged(std::size_t bytes);

  bool exists(file which) const { return at(which).bytes > 0; }
  const std::optional<log_mark>& mark_of(file which) const { return at(which).mark; }
  /// It was written without regard to the log, so the log may be older.
  bool is_foreign(file which) const { return exists(which) && !mark_of(which); }

  /// `mark`: what the file would get; nullopt: none, because the log does not count.
  bool is_due(file which, urgency how, const std::optional<log_mark>& mark) const;
  /// A text for the file was made. Later changes count against it.
  void note_taken(file which) { at(which).is_changed = false; }

private:
  struct state {
    std::size_t bytes = 0; ///< 0: there is no such file
    std::optional<log_mark> mark{};
    bool is_changed = false;
    std::size_t logged_bytes = 0; ///< since it was written
  };

  state& at(file which) { return files_[static_cast<std::size_t>(which)]; }
  const state& at(file which) const { return files_[static_cast<std::size_t>(which)]; }

  std::array<state, all.size()> files_{};
};

} // namespace cafmq
