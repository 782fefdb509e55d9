#include "runtime/cli/message_listing.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <utility>

#include "runtime/format/printable.hpp"

namespace cafmq::program {

void add_count_options(CLI::App& command, list_options& options) {
  auto* count = command.add_option("--count", options.count, "Maximum number of messages to show")
                  ->check(above_zero);
  command.add_flag("--all", options.all, "Show all of them")->excludes(count);
}

page_limits limits_of(const list_options& options) {
  return {.count = options.all ? INT64_MAX : options.count};
}

row_printer::row_printer(std::vector<std::string> titles)
    : titles_(std::move(titles)), table_(titles_) {}

void row_printer::add_row(std::vector<std::string> cells) {
  constexpr std::size_t rows_max = 1'000;
  table_.add(std::move(cells));
  if (++rows_ == rows_max) flush();
}

void row_printer::add_line(const std::string& line) {
  constexpr std::size_t bytes_max = std::size_t{64} << 10;
  lines_.append(line).push_back('\n');
  if (lines_.size() >= bytes_max) flush();
}

void row_printer::flush() {
  if (std::exchange(rows_, 0) > 0) print(std::exchange(table_, text_table{titles_}).render());
  if (!lines_.empty()) print(lines_);
  lines_.clear();
}

exit_code report_gaps(const std::vector<list_gap>& gaps) {
  for (const auto& gap : gaps)
    if (gap.why == list_gap::cause::expired)
      std::fprintf(stderr, "cafmq: %s\n", printable_line(gap.problem).c_str());
  return end_with(unreachable_in(gaps), "the list is incomplete");
}

exit_code end_list(const page_end& end) {
  if (!end.is_last())
    std::fprintf(stderr, "cafmq: there are more than these %s; raise --count, or use --all\n",
                 grouped(end.count).c_str());
  return report_gaps(end.gaps);
}

} // namespace cafmq::program
