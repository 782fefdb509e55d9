#include "runtime/console/page_files.hpp"

#include <algorithm>
#include <iterator>

// CMake says where the files are: CAFMQ_PAGE_DIR and CAFMQ_CHART_JS.

#define CAFMQ_PAGE_FILE(name, file)                                                                \
  __asm__(".section .rodata\n"                                                                     \
          ".global cafmq_page_" #name "\n.global cafmq_page_" #name "_end\n"                       \
          "cafmq_page_" #name ":\n.incbin \"" file "\"\ncafmq_page_" #name "_end:\n.byte 0\n"      \
          ".previous\n");                                                                          \
  extern "C" const char cafmq_page_##name[], cafmq_page_##name##_end[]

// clang-format off
#define CAFMQ_SCRIPTS(X)                                                                           \
  X(ask) X(changes) X(charts) X(cluster) X(console) X(dialog) X(draw) X(groups) X(message_parts)   \
  X(messages) X(parts) X(picture) X(route) X(search) X(system) X(text) X(topics) X(waiting)      \
  X(lanes) X(change_fields) X(plan) X(topic_changes) X(group_changes) X(send_changes)              \
  X(cluster_changes) X(access_changes) X(drain_changes) X(timer_changes) X(delivery_changes)     \
  X(paging) X(scheduled) X(message_search)
// clang-format on

#define CAFMQ_SCRIPT_FILE(name) CAFMQ_PAGE_FILE(name, CAFMQ_PAGE_DIR "/" #name ".js");
CAFMQ_SCRIPTS(CAFMQ_SCRIPT_FILE)
CAFMQ_PAGE_FILE(start, CAFMQ_PAGE_DIR "/console.html");
CAFMQ_PAGE_FILE(frame_style, CAFMQ_PAGE_DIR "/console.css");
CAFMQ_PAGE_FILE(parts_style, CAFMQ_PAGE_DIR "/parts.css");
CAFMQ_PAGE_FILE(phone_style, CAFMQ_PAGE_DIR "/phone.css");
CAFMQ_PAGE_FILE(plan_style, CAFMQ_PAGE_DIR "/plan.css");
CAFMQ_PAGE_FILE(icon, CAFMQ_PAGE_DIR "/icon.svg");
CAFMQ_PAGE_FILE(chart_library, CAFMQ_CHART_JS);

namespace cafmq::web {

namespace {

std::string_view between(const char* begin, const char* end) {
  return {begin, static_cast<std::size_t>(end - begin)};
}

constexpr std::string_view script = "text/javascript; charset=utf-8";
constexpr std::string_view style = "text/css; charset=utf-8";

#define CAFMQ_CONTENT(name) between(cafmq_page_##name, cafmq_page_##name##_end)
#define CAFMQ_SCRIPT_ENTRY(name) {"/" #name ".js", script, CAFMQ_CONTENT(name)},

const page_file files[] = {
  CAFMQ_SCRIPTS(CAFMQ_SCRIPT_ENTRY){"/", "text/html; charset=utf-8", CAFMQ_CONTENT(start)},
  {"/console.css", style, CAFMQ_CONTENT(frame_style)},
  {"/parts.css", style, CAFMQ_CONTENT(parts_style)},
  {"/phone.css", style, CAFMQ_CONTENT(phone_style)},
  {"/plan.css", style, CAFMQ_CONTENT(plan_style)},
  {"/chart.js", script, CAFMQ_CONTENT(chart_library)},
  {"/icon.svg", "image/svg+xml", CAFMQ_CONTENT(icon)}};

} // namespace

const page_file* find_page_file(std::string_view path) {
  const auto found = std::ranges::find(files, path, &page_file::path);
  return found == std::end(files) ? nullptr : found;
}

} // namespace cafmq::web
