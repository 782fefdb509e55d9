#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/admin/message_cursor.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/format/table.hpp"

// What the commands that list messages share.

namespace cafmq::program {

struct list_options {
  std::int64_t count = 32;
  bool all = false;
};

/// Adds --count and --all.
void add_count_options(CLI::App& command, list_options& options);
page_limits limits_of(const list_options& options);

/// Prints a list of any length in bounded memory. A long table repeats its titles.
class row_printer {
public:
  explicit row_printer(std::vector<std::string> titles);

  void add_row(std::vector<std::string> cells);
  /// For --json; without a line end.
  void add_line(const std::string& line);
  /// Call it after the last one.
  void flush();

private:
  std::vector<std::string> titles_;
  text_table table_;
  std::size_t rows_ = 0;
  std::string lines_;
};

/// Says on standard error what the list lacks. Returns `failed` if those are existing messages.
exit_code report_gaps(const std::vector<list_gap>& gaps);
/// The same. It also says if --count has ended the list, which is no failure.
exit_code end_list(const page_end& end);

} // namespace cafmq::program
