#include <doctest/doctest.h>

#include "actors/client/remoting/remote_calls.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/choosing_members.hpp"
#include "messages/remoting/signature.hpp"

using namespace cafmq;
using namespace cafmq::remote;

TEST_CASE("remote_calls: an answer finds who asked, and requests are signed") {
  remote_calls calls{{"anna", "secret"}};
  std::string first, second;
  const auto frame = calls.ask({remoting::request_code::get_cluster_info, {{"topic", "orders"}}},
                               [&](const remoting::command& answer) { first = answer.body; });
  calls.ask({remoting::request_code::get_cluster_info},
            [&](const remoting::command& answer) { second = answer.body; });
  remoting::command_reader reader;
  const auto sent = reader.read(frame.frames);
  REQUIRE(sent);
  CHECK(remoting::is_signed_with(*sent, "secret"));
  CHECK_FALSE(sent->is_oneway());

  frames_received news;
  remoting::append_answer(news.frames, {remoting::header_format::json, 2}, {}, "two");
  remoting::append_answer(news.frames, {remoting::header_format::json, 1}, {}, "one");
  remoting::append_answer(news.frames, {remoting::header_format::json, 9}, {}, "nobody asked");
  remoting::append_request(news.frames, remoting::header_format::json,
                           remoting::request_code::members_changed, 3, remoting::oneway_flag, {});
  int asked = 0;
  CHECK(calls.take(news, [&](const remoting::command& question) {
    CHECK(question.code == 40);
    ++asked;
  }));
  CHECK(first == "one");
  CHECK(second == "two");
  CHECK(asked == 1);
  CHECK_FALSE(calls.take({{0, 0, 0, 5, 0, 0, 0, 1, 'x'}}, {}));
}
