#include <doctest/doctest.h>

#include "actors/rules/change_text.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/groups.hpp"

namespace change_text_test {

using namespace cafmq;

TEST_CASE("change_text: a change names its object and its new values, in a bounded line") {
  update_topic topic;
  topic.config.topic = {"orders"};
  topic.changes = attribute_changes{{"message.type", "FIFO"}, {"old", std::nullopt}};
  CHECK(change_text(topic)
        == "create or update topic orders with readQueueNums=4 writeQueueNums=4 perm=6 "
           "+message.type=FIFO -old");
  CHECK(change_text(update_group{{"pay"}, -1, 0})
        == "create or update group pay with consumeEnable=false");
  const reset_offsets reset{{"pay"}, {20, queue_position{{{"orders"}, {1}}, {7}}}};
  CHECK(change_text(reset).starts_with("reset group pay to orders/1=7 "));
  CHECK(change_text(reset).ends_with(" and 4 more offsets"));
}

} // namespace change_text_test
