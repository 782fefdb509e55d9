#include <doctest/doctest.h>
#include <string>

#include "actors/client/producer/parcel.hpp"

namespace parcel_test {

using namespace cafmq;

namespace {

/// A send for each letter, whose records are that letter so many times as its place says.
parcel letters(const std::string& text) {
  byte_block::bytes records;
  std::vector<outgoing> sends;
  for (char letter : text) {
    auto& send = sends.emplace_back();
    send.bytes = static_cast<std::uint32_t>(sends.size());
    records.insert(records.end(), send.bytes, static_cast<std::uint8_t>(letter));
  }
  return {byte_block{std::move(records)}, std::move(sends)};
}

std::string taken(parcel& from, const std::string& wanted) {
  std::string result;
  from.take_if([&](const outgoing& send) { return wanted[send.bytes - 1] == 'x'; },
               [&](const outgoing& send, std::span<const std::uint8_t> records) {
                 CHECK(records.size() == send.bytes);
                 result += static_cast<char>(records.front());
               });
  return result;
}

} // namespace

TEST_CASE("parcel: a send is taken once, with its own records") {
  auto all = letters("abcd");
  CHECK(taken(all, "-x-x") == "bd");
  CHECK(all.open == 2);
  CHECK(taken(all, "xx--") == "a");
  CHECK(taken(all, "xxxx") == "c");
  CHECK(all.open == 0);
}

TEST_CASE("parcel: what is still open falls into runs of neighbours") {
  auto some = letters("abcdef");
  some.number = 7;
  taken(some, "--x---");
  auto runs = std::move(some).split(2);
  std::vector<std::string> found;
  for (const auto& run : runs) {
    CHECK(run.number == 7);
    CHECK(run.open == run.sends.size());
    found.emplace_back(run.drafts.view());
  }
  CHECK(found == std::vector<std::string>{"abb", "ddddeeeee", "ffffff"});
  CHECK(std::move(runs[1]).split(2).front().drafts.view() == "ddddeeeee"); // as it is
}

} // namespace parcel_test
