#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <regex>
#include <string>
#include <utility>
#include <vector>

#include "messages/message.hpp"

namespace cafmq {

/// Where `produce` takes its messages from.
struct source_options {
  std::string topic = {};
  std::string file = {};   ///< empty: generated messages when `count` is given, else standard input
  std::int64_t count = 0;  ///< 0: all lines
  std::int32_t size = 100; ///< bytes of a generated body
  std::string tag = {};
  std::string key = {};
  bool key_line_numbers = false;
  bool keep_line_ends = false;
  std::vector<std::string> tag_rules = {}; ///< TAG=REGEX; the first that is found in a line decides
  std::vector<std::string> properties = {}; ///< NAME=VALUE
  std::string deduplication_key = {};       ///< of the first message; the next get KEY#2, KEY#3
  bool is_whole = false;                    ///< all of the input is one body
  std::int64_t body_bytes_max = INT32_MAX;
};

/// For the lines above `body_bytes_max`, which are neither kept in memory nor returned.
struct oversized_lines {
  std::function<bool()> is_stopped = {}; ///< asked within such a line, which may be endless
  std::function<void(std::int64_t line, std::int64_t bytes)> report = {};
};

/// Messages, one after the other: the lines of a file, a whole file, or generated ones.
class message_source {
public:
  /// Throws std::runtime_error when the file cannot be read, std::invalid_argument when a rule or
  /// property is malformed. A whole input is read at once, and also throws if it is empty or too
  /// large.
  explicit message_source(const source_options& options);

  void watch_oversized(oversized_lines watcher) { oversized_ = std::move(watcher); }

  /// nullopt: that was all. Waits for input where the input waits.
  std::optional<message> next() { return read(true); }
  /// nullopt: none can be had at once. It leaves an error to `next`.
  std::optional<message> next_if_ready() { return read(false); }
  /// The line of the last message, from 1; the number of a generated one.
  std::int64_t line() const { return generated_ || options_.is_whole ? made_ : lines_; }
  /// Messages in all; 0: not known.
  std::int64_t total() const {
    return options_.is_whole ? 1 : options_.file.empty() ? options_.count : 0;
  }
  /// Lines that were empty and are no messages, because a message needs a body.
  std::int64_t skipped() const { return skipped_; }
  /// False for a pipe or a terminal.
  bool can_be_read_again() const;

private:
  std::optional<message> read(bool waits);
  /// Adds input to `buffer_`. False: there is no more, or reading has failed.
  bool fill();
  std::string input_name() const;
  void read_whole();
  std::optional<std::string> next_line(bool waits);
  /// Without its end and a byte order mark.
  std::string_view text_of(std::string_view line) const;
  bool is_complete() const { return options_.count > 0 && made_ == options_.count; }
  message make(std::string body);
  std::string tag_of(std::string_view body) const;

  source_options options_;
  oversized_lines oversized_;
  bool generated_ = false;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose}; ///< null: stdin
  std::string buffer_;
  std::size_t taken_ = 0;    ///< of `buffer_`
  std::size_t searched_ = 0; ///< no newline lies between `taken_` and this
  std::int64_t dropped_ = 0; ///< bytes of the present line, if it is oversized
  bool has_ended_ = false;
  int error_ = 0; ///< of the last read
  std::vector<std::pair<std::string, std::regex>> rules_;
  std::vector<std::pair<std::string, std::string>> properties_;
  std::int64_t lines_ = 0;
  std::int64_t made_ = 0;
  std::int64_t skipped_ = 0;
};

} // namespace cafmq
