#include <doctest/doctest.h>
#include <string>
#include <thread>

#include "actors/support/log_redirection.hpp"

namespace log_test {

using namespace cafmq;

namespace {

std::shared_ptr<const log::sink> into(std::string& text) {
  return std::make_shared<const log::sink>([&text](const log::line& line) { text += line.event; });
}

} // namespace

TEST_CASE("log: a redirection takes the lines of its own thread, while it lives") {
  std::string process, outer, inner;
  log::set_sink(*into(process));
  {
    log::redirection first{into(outer)};
    log::info("a", "");
    {
      log::redirection second{into(inner)};
      log::info("b", "");
      log::redirection none{nullptr};
      log::info("c", "");
    }
    log::info("d", "");
    std::thread{[] { log::info("e", ""); }}.join();
  }
  log::info("f", "");
  log::set_sink({});
  log::info("g", "");
  CHECK(outer == "ad");
  CHECK(inner == "bc");
  CHECK(process == "ef");
}

} // namespace log_test
