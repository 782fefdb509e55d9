#include <nlohmann/json.hpp>

#include "messages/codec/base64.hpp"
#include "messages/codec/shallow_json.hpp"
#include "messages/delay.hpp"
#include "runtime/admin/changes/send_plans.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace {

std::string sent_body_in(const change_context& context) {
  const auto encoded = context.text("bodyBase64");
  if (!encoded) return context.form.field("body");
  auto bytes = from_base64(*encoded);
  if (!bytes) throw page_refused(status::bad_request, "bodyBase64 is not Base64");
  return std::move(*bytes);
}

/// `properties` is an object of texts. The fields for single properties come after it.
void add_sent_properties(message& what, const change_context& context) {
  const auto given = parse_shallow_json(context.form.field_or("properties", "{}"));
  if (!given.is_object()) throw page_refused(status::bad_request, "properties must be an object");
  for (const auto& [name, value] : given.items()) {
    if (name.empty() || !value.is_string())
      throw page_refused(status::bad_request, "each property must be NAME=VALUE");
    what.set(name, value.get_ref<const std::string&>());
  }
  for (const auto& [field, name] : {std::pair{"tag", property::tags},
                                    {"key", property::keys},
                                    {"message-group", property::sharding_key},
                                    {"dedup-key", property::deduplication_key}})
    if (const auto value = context.text(field)) what.set(name, *value);
  if (const auto priority = context.small_number("priority"))
    what.set(property::priority, std::to_string(*priority));
}

void add_sent_delay(message& what, const change_context& context) {
  const auto text = context.text("delay");
  const auto time = context.number("at");
  if (text && time) throw page_refused(status::bad_request, "give either a delay or a time");
  if (time) what.set(property::deliver_at, std::to_string(*time));
  if (!text) return;
  const auto delay = delay_levels::parse(*text);
  if (!delay || delay->count() != 1)
    throw page_refused(status::bad_request,
                       "the delay '" + *text + "' is not a time such as 90s, 10m, 2h or 1d");
  what.set(property::delay_milliseconds, std::to_string(delay->delay(1).count()));
}

std::optional<transaction_state> sent_transaction_in(const change_context& context) {
  const auto end = context.text("transaction");
  if (!end) return std::nullopt;
  if (end == "commit") return transaction_state::commit;
  if (end == "rollback") return transaction_state::rollback;
  if (end == "unknown") return transaction_state::unknown;
  throw page_refused(status::bad_request, "transaction must be commit, rollback or unknown");
}

planned_change plan_sent_message(const change_context& context) {
  message what{{context.form.field("topic")}, sent_body_in(context)};
  add_sent_properties(what, context);
  add_sent_delay(what, context);
  return plan_send(context.connection, context.cluster,
                   {std::move(what), sent_transaction_in(context)});
}

} // namespace

std::vector<console_change> send_changes() { return {{"send", plan_sent_message}}; }

} // namespace cafmq::web
