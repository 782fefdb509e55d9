#include <doctest/doctest.h>

#include "actors/client/producer/outgoing.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/record.hpp"

namespace outgoing_test {

using namespace cafmq;

TEST_CASE("outgoing: positions in a batch follow from the sizes, unless the broker names them") {
  std::vector<std::uint8_t> drafts;
  const draft message{.topic = "orders", .body = "paid", .properties = ""};
  for (int i = 0; i < 3; ++i)
    encode_draft(drafts, message);
  const auto size = std::ssize(drafts) / 3;
  const auto where = std::make_shared<const sent_to>();
  const send_receipt first{send_status::send_ok, {7}, {1'000}};
  const auto positions = [&](const std::vector<log_position>& later) {
    std::vector<std::int64_t> result;
    for (const auto& one : send_outcome{first, where, drafts, later}.all()) {
      CHECK(one.queue_offset() == 7 + std::ssize(result));
      const auto place = parse_offset_message_id(one.offset_msg_id());
      result.push_back(place ? place->position.value : -1);
    }
    return result;
  };
  CHECK(positions({}) == std::vector<std::int64_t>{1'000, 1'000 + size, 1'000 + 2 * size});
  // The last one belongs to the next send of the same request.
  CHECK(positions({{1'200}, {1'500}, {1'900}}) == std::vector<std::int64_t>{1'000, 1'200, 1'500});
}

} // namespace outgoing_test
