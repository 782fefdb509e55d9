#include "runtime/cli/loss_prompt.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <iostream>
#include <map>
#include <unistd.h>

#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

void add_yes_flag(CLI::App& command, bool& is_confirmed) {
  command.add_flag("-y,--yes", is_confirmed,
                   "On a terminal, do not ask before unread messages are lost");
}

void confirm_loss(const std::string& what, bool is_confirmed) {
  std::fprintf(stderr, "cafmq: %s\n", printable_line(what).c_str());
  if (is_confirmed || ::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1) return;
  std::fputs("Continue? [y/N] ", stderr);
  std::string answer;
  std::getline(std::cin, answer);
  if (answer != "y" && answer != "Y" && answer != "yes")
    throw command_failed(exit_code::failed, "cancelled; no message was given up");
}

void confirm_loss(const result<std::vector<unread_messages>>& unread, const std::string& fate,
                  bool is_confirmed) {
  constexpr int named_max = 5;
  if (!unread)
    return confirm_loss("any unread messages " + fate
                          + ", and they cannot be counted: " + unread.sentence(),
                        is_confirmed);
  std::map<message_queue, std::int64_t> queues; // the groups of a queue share its messages
  std::map<std::string, std::int64_t> groups;
  for (const auto& one : *unread) {
    queues[one.queue] = std::max(queues[one.queue], one.count);
    if (!one.group.value.empty()) groups[one.group.value] += one.count;
  }
  std::int64_t total = 0;
  for (const auto& [queue, count] : queues)
    total += count;
  if (total == 0) return;
  auto text = grouped(total) + " unread messages " + fate;
  int named = 0;
  for (const auto& [group, count] : groups)
    if (++named <= named_max)
      text.append(named == 1 ? ": " : ", ")
        .append(grouped(count))
        .append(" of group ")
        .append(group);
  if (named > named_max) text += ", and those of " + grouped(named - named_max) + " more groups";
  confirm_loss(text, is_confirmed);
}

} // namespace cafmq::program
