#include <doctest/doctest.h>

#include "messages/admin.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/producing.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/send_receipt.hpp"

namespace native_request_test {

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("native_request: a message comes back whole, and no part of it is a message") {
  const reset_offsets sent{{std::string(300, 'g')}, {{{{"orders"}, {3}}, {77}}}};
  const auto body = encode_native(sent);
  const auto read = decode_native<reset_offsets>(body);
  REQUIRE(read);
  CHECK(read->group == sent.group);
  CHECK(read->positions == sent.positions);
  for (std::size_t size = 0; size < body.size(); ++size)
    CHECK_FALSE(decode_native<reset_offsets>(std::string_view{body}.substr(0, size)));
  CHECK_FALSE(decode_native<reset_offsets>(body + "x"));
  CHECK_FALSE(decode_native<reset_offsets>(body, 2));
}

TEST_CASE("native_request: a length beyond the body allocates nothing") {
  using namespace std::string_literals;
  for (const auto& length : {"\xFF\xFF\xFF\xFF\x7F"s, std::string(20, '\xFF')}) {
    CHECK_FALSE(decode_native<delete_topic>(length));
    CHECK_FALSE(decode_native<return_messages>("\x01g" + length));
  }
}

TEST_CASE("native_request: an error keeps its code") {
  const auto sent = native_failure(make_error(errc::is_slave, "ask the master"));
  command response;
  response.code = static_cast<std::int32_t>(sent.code);
  response.remark = sent.remark;
  response.fields = {sent.fields.begin(), sent.fields.end()};
  CHECK(code_of(error_in_native(response)) == errc::is_slave);
  CHECK(sentence(error_in_native(response)) == "ask the master");
}

} // namespace native_request_test
