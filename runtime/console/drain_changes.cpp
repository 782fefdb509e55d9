#include "runtime/admin/changes/drain_changes.hpp"

#include "runtime/console/change_context.hpp"

namespace cafmq::web {

std::vector<console_change> drain_changes() {
  return {{"drain", [](const change_context& c) {
             const broker_name broker{c.form.field("broker")};
             if (c.flag("cancel").value_or(false))
               return plan_drain_cancellation(c.cluster, broker);
             return plan_drain(c.cluster, {broker, {c.text("to").value_or("")}});
           }}};
}

} // namespace cafmq::web
