#include "runtime/cli/events_page.hpp"

#include <cstddef>

// CMake says where the page is: CAFMQ_EVENTS_PAGE.

__asm__(".section .rodata\n"
        ".global cafmq_events_page\n.global cafmq_events_page_end\n"
        "cafmq_events_page:\n.incbin \"" CAFMQ_EVENTS_PAGE "\"\ncafmq_events_page_end:\n.byte 0\n"
        ".previous\n");
extern "C" const char cafmq_events_page[], cafmq_events_page_end[];

namespace cafmq::program {

std::string_view events_page() {
  return {cafmq_events_page, static_cast<std::size_t>(cafmq_events_page_end - cafmq_events_page)};
}

} // namespace cafmq::program
