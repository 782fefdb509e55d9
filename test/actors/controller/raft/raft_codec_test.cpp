#include <doctest/doctest.h>

#include "actors/controller/raft/raft_codec.hpp"

namespace raft_codec_test {

using namespace cafmq;

namespace {

const std::vector<raft_record> records{{3, raft_record::kind::members, "three"},
                                       {4, raft_record::kind::barrier, ""},
                                       {4, raft_record::kind::command, std::string("\0\xff", 2)}};

const std::vector<raft_letter> letters{vote_request{7, 2, 40, 6, true, false},
                                       vote_answer{7, true, 2},
                                       append_request{7, 40, 6, 39, records},
                                       append_request{7, 40, 6, 39, {}},
                                       append_answer{7, 41, 12},
                                       install_request{7, {40, 6, 3, 1, "a table"}},
                                       candidacy_request{7, 40, 6},
                                       roll_call{99},
                                       roll_answer{99, 7, true}};

} // namespace

TEST_CASE("raft_codec: every letter is read as it was written") {
  for (const auto& letter : letters)
    CHECK(read_letter(write_letter(letter)) == letter);
}

TEST_CASE("raft_codec: a letter that was cut or has more behind it is refused") {
  for (const auto& letter : letters) {
    const auto bytes = write_letter(letter);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK_FALSE(read_letter(bytes.substr(0, size)));
    CHECK_FALSE(read_letter(bytes + '\0'));
  }
}

TEST_CASE("raft_codec: a damaged letter is refused, or is another whole letter") {
  for (const auto& letter : letters) {
    const auto bytes = write_letter(letter);
    for (std::size_t at = 0; at < bytes.size(); ++at)
      for (int value : {0, 1, 4, 0x7f, 0xff}) {
        auto damaged = bytes;
        damaged[at] = static_cast<char>(value);
        if (const auto read = read_letter(damaged)) CHECK(write_letter(*read) == damaged);
      }
  }
}

TEST_CASE("raft_codec: what would lead the library astray is refused") {
  auto refused = [](const raft_letter& letter) { return !read_letter(write_letter(letter)); };
  CHECK(refused(append_request{7, 40, 6, 39, {{0, raft_record::kind::command, ""}}}));
  CHECK(refused(append_request{7, 40, 6, 39, {{1, raft_record::kind{0}, ""}}}));
  CHECK(refused(append_request{7, 40, 6, 39, {{1, raft_record::kind{4}, ""}}}));
  CHECK(refused(install_request{7, {40, 6, 0, 1, ""}}));
  CHECK(refused(install_request{7, {40, 6, controllers_max + 1, 1, ""}}));
  CHECK(refused(install_request{7, {0, 6, 3, 1, ""}}));
  CHECK(refused(vote_answer{7, true, 3}));
}

} // namespace raft_codec_test
