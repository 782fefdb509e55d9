#include <doctest/doctest.h>
#include <string>

#include "actors/broker/groups/send_back_table.hpp"

namespace cafmq::send_back_table_test {

TEST_CASE("send_back_table: a deletion removes only the counts of its group or topic") {
  send_back_table table;
  const auto add_to_all = [&] {
    std::string totals;
    for (const auto* group : {"g", "h"})
      for (const auto* topic : {"bills", "orders"}) {
        table.add({group}, {topic}, {});
        totals += std::to_string(table.counts({group}, {topic}, {}).total);
      }
    return totals;
  };
  CHECK(add_to_all() == "1111");
  table.forget(topic_name{"orders"});
  CHECK(table.counts({"g"}, {"orders"}, {}).total == 0);
  CHECK(add_to_all() == "2121");
  table.forget(group_name{"g"});
  CHECK(add_to_all() == "1132");
  table.forget(topic_name{"orders"});
  CHECK(add_to_all() == "2141");
}

} // namespace cafmq::send_back_table_test
