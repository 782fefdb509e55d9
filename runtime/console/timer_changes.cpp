#include "runtime/admin/changes/recall_plan.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

std::vector<console_change> timer_changes() {
  return {{"message-recall", [](const change_context& context) {
             return plan_recall(context.cluster, {context.text("id").value_or(""),
                                                  {context.text("topic").value_or("")},
                                                  context.text("key").value_or("")});
           }}};
}

} // namespace cafmq::web
