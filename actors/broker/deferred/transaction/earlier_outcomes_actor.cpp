#include <caf/actor_cast.hpp>
#include <memory>
#include <string>
#include <utility>

#include "actors/broker/deferred/transaction/transaction_state_actor.hpp"
#include "actors/broker/metadata_messages.hpp"
#include "actors/rules/same_write.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/type_ids.hpp"

namespace cafmq::transactions {

namespace {

/// The record that an outcome would have written.
struct outcome_record {
  transaction_end end = transaction_end::open;
  std::vector<std::uint8_t> draft;
};

struct search {
  std::vector<outcome_record> records; ///< the last one is looked for first
  std::function<void(std::optional<transaction_end>)> then;
};

bool is_among(const found_messages& found, const record_view& wanted) {
  bool is_there = false;
  for_each_record(found.records.span(), [&](const record_view& record) {
    is_there |= record.topic == wanted.topic && is_same_write(record, wanted);
  });
  return is_there;
}

void search_on(pointer self, const std::shared_ptr<search>& open) {
  constexpr std::int32_t same_hash_max = 64;
  if (open->records.empty()) return open->then(transaction_end::open);
  const auto wanted = check_record(open->records.back().draft).record;
  query_messages query{
    {std::string{wanted.topic}}, std::string{facts_of(wanted).unique_key}, same_hash_max};
  query.skips_tier = true; // pending messages never depend on it
  make_request(self, self->state.parts.cold_reader, caf::infinite, std::move(query))
    .then(
      [=](const found_messages& found) {
        if (is_among(found, wanted)) return open->then(open->records.back().end);
        open->records.pop_back();
        search_on(self, open);
      },
      [=](const caf::error&) { open->then(std::nullopt); });
}

void settle_next(pointer self) {
  auto& inherited = self->state.inherited;
  if (inherited.empty()) return;
  const auto at = inherited.front();
  inherited.pop_front();
  const auto go_on = [=] { self->send(self, recovery_step{[=] { settle_next(self); }}); };
  const auto is_read = std::make_shared<bool>(false);
  const auto look_up = [=](const record_view& half) {
    *is_read = true;
    find_earlier_outcome(self, half, transaction_state::rollback,
                         [=, first = facts_of(half).first](std::optional<transaction_end> earlier) {
                           auto& table = self->state.table;
                           // Who holds it finds the outcome itself.
                           if (const auto now = table.find(first);
                               earlier && earlier != transaction_end::open
                               && now.end == transaction_end::open && !now.is_held) {
                             table.hold(now.at);
                             table.end(now.at, first, *earlier);
                             note_soon(self);
                           }
                           go_on();
                         });
  };
  read(self, {half_topic, {at}, look_up, [=](bool) {
                if (!*is_read) go_on();
              }});
}

} // namespace

void settle_inherited(pointer self) {
  if (self->state.inherited.empty()) return;
  // Searches show the end of the log only when it is confirmed.
  make_request(self, caf::actor_cast<metadata_history_handle>(self->state.parts.metadata_store),
               caf::infinite, confirm_metadata{})
    .then([=](const send_receipt&) { settle_next(self); },
          [=](const caf::error&) { settle_next(self); });
}

void find_earlier_outcome(pointer self, const record_view& half, transaction_state wanted,
                          std::function<void(std::optional<transaction_end>)> then) {
  const auto open = std::make_shared<search>(search{{}, std::move(then)});
  if (self->state.parts.end(parked_topic).value > 0) {
    open->records.push_back({transaction_end::parked, {}});
    encode_copy(open->records.back().draft, half, parked_topic, half.properties);
  }
  if (wanted == transaction_state::rollback)
    if (auto message = for_consumers(half))
      open->records.push_back({transaction_end::committed, std::move(message->draft)});
  search_on(self, open);
}

} // namespace cafmq::transactions
