#include <doctest/doctest.h>

#include "actors/rules/lite_rules.hpp"
#include "messages/errors.hpp"

namespace lite_rules_test {

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("lite_rules: a name has 1 to 64 letters, digits, - or _") {
  CHECK(is_lite_name("chat-7_B"));
  CHECK(is_lite_name(std::string(64, 'x')));
  for (const auto& name :
       std::vector<std::string>{"", "a b", "a$b", "\xC3\xA4", std::string(65, 'x')})
    CHECK(code_of(check_lite_name(name)) == errc::invalid_parameter);
}

TEST_CASE("lite_rules: a subscription that cannot be obeyed is refused") {
  const auto code_after = [](auto change) {
    sync_lite_topics request{{"g"}, {"c"}, {"chats"}, lite_change::add, {"a"}};
    change(request);
    return code_of(check_lite_sync(request));
  };
  CHECK(code_after([](auto& x) { x.start = lite_start::tail; }) == errc::none);
  CHECK(code_after([](auto& x) { x.names.emplace_back("*"); }) == errc::invalid_parameter);
  CHECK(code_after([](auto& x) { x.start_value = -1; }) == errc::invalid_parameter);
  CHECK(code_after([](auto& x) { x.change = lite_change{9}; }) == errc::invalid_parameter);
  CHECK(code_after([](auto& x) { x.names.resize(2'001, "a"); }) == errc::system_busy);
  CHECK(code_after([](auto& x) {
          x.start = lite_start::tail;
          x.start_value = lite_tail_max + 1;
        })
        == errc::invalid_parameter);
  CHECK(code_after([](auto& x) {
          x.start = lite_start::first;
          x.change = lite_change::replace;
        })
        == errc::invalid_parameter);
}

TEST_CASE("lite_rules: lite consumers need a bound group and a LITE topic, and others neither") {
  topic_config topic;
  topic.topic.value = "chats";
  const group_settings bound{.attributes = {{lite_parent_attribute, "chats"}}};
  const group_settings elsewhere{.attributes = {{lite_parent_attribute, "other"}}};
  CHECK(check_lite_group({"g"}, &bound, topic));
  topic.attributes["message.type"] = "LITE";
  CHECK_FALSE(check_lite_group({"g"}, &bound, topic));
  CHECK(check_lite_group({"g"}, &elsewhere, topic));
  CHECK(check_lite_group({"g"}, nullptr, topic));
  CHECK(check_not_lite_group({"g"}, &bound));
  CHECK_FALSE(check_not_lite_group({"g"}, nullptr));
}

TEST_CASE("lite_rules: the expiration is in minutes, up to 30 days") {
  CHECK(parse_lite_expiration("43200") == 720h);
  CHECK(parse_lite_expiration("-1") == 0min);
  for (const auto* text : {"43201", "-2", "", "1h"})
    CHECK_FALSE(parse_lite_expiration(text));
}

TEST_CASE("lite_rules: a progress key names its lite topic and the parent's queue") {
  const local_queue parent{{"chats"}, {3}};
  for (const std::string_view name : {"room-1", ""}) {
    const auto key = lite_progress_key(parent, name);
    CHECK(lite_name_in(key) == name);
    CHECK(stored_queue_of(key) == parent);
  }
  CHECK(lite_progress_key(parent, "a").topic.value == "%LMQ%$chats$a");
  CHECK_FALSE(lite_name_in(parent));
  CHECK(stored_queue_of(parent) == parent);
}

} // namespace lite_rules_test
