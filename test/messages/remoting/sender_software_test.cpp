#include <algorithm>
#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "messages/remoting/sender_software.hpp"
#include "messages/remoting/wire_frames.hpp"

namespace cafmq::sender_software_test {

std::string language_in(const std::vector<char>& frame) {
  remoting::command_reader reader;
  const auto read = reader.read(frame);
  REQUIRE(read);
  return std::string{remoting::language_of(*read)};
}

TEST_CASE("sender_software: a binary header has the code of its language") {
  constexpr std::size_t language_at = 10;
  auto frame = test::binary_frame;
  CHECK(language_in(frame) == "JAVA");
  frame[language_at] = 9;
  CHECK(language_in(frame) == "GO");
  frame[language_at] = -1;
  CHECK(language_in(frame) == "OTHER");
}

TEST_CASE("sender_software: a JSON header has the name of its language") {
  const auto with = [](std::string_view value) {
    auto frame = test::json_frame;
    const std::string_view java = R"("JAVA")";
    std::ranges::copy(value, std::search(frame.begin(), frame.end(), java.begin(), java.end()));
    return language_in(frame);
  };
  CHECK(with(R"("JAVA")") == "JAVA");
  CHECK(with(R"( "CPP")") == "CPP");
  CHECK(with(R"("LISP")") == "OTHER");
  CHECK(with("123456") == "OTHER");
}

TEST_CASE("sender_software: releases have the names of Apache's MQVersion") {
  CHECK(remoting::release_name(211) == "3.x");
  CHECK(remoting::release_name(212) == "4.0.0-SNAPSHOT");
  CHECK(remoting::release_name(317) == "4.5.2");
  CHECK(remoting::release_name(407) == "4.9.7");
  CHECK(remoting::release_name(515) == "5.5.1");
  for (const auto unknown : {-1, 0, 612})
    CHECK(remoting::release_name(unknown).empty());
}

} // namespace cafmq::sender_software_test
