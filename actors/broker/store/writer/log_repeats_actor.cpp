#include "actors/broker/store/writer/log_repeats_actor.hpp"

#include <string>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/indexes/key_holders.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/names.hpp"

namespace cafmq::writing {

earlier_send log_repeats::find(const local_send& batch) {
  if (!batch.repeated && batch.sender_code == 0 && batch.key_window.count() == 0
      && store().repeats().ids().size() == 0)
    return {};
  const auto contents = store().contents();
  const auto time = log_.record_time();
  if (!may_have_earlier_send(*contents, batch, time)) return {};
  log_.appender.close_burst();
  return find_earlier_send(*contents, batch, time);
}

caf::error log_repeats::check_room(const local_send& batch) const {
  const auto limit = log_.config.deduplication_keys_max;
  if (batch.key_window.count() == 0 || batch.was_accepted
      || std::cmp_less_equal(store().repeats().keys().size(), limit - batch.count))
    return {};
  return make_error(errc::system_busy,
                    "the broker holds " + std::to_string(store().repeats().keys().size())
                      + " deduplication keys, and the limit is " + std::to_string(limit)
                      + "; shorten a window, or raise deduplicationKeysMax");
}

/// Brokers and tools repeat their own writes, which no application has sent twice.
std::optional<local_send> log_repeats::report(const local_send& batch,
                                              const earlier_send& earlier) {
  const bool is_internal = batch.was_accepted || batch.producer_group.value == tools_group;
  local_send notes;
  notes.count = 0;
  byte_block::bytes drafts;
  auto next = earlier.messages.begin();
  for_each_record(batch.drafts.span(), [&](const record_view& sent) {
    const auto& one = *next++;
    const bool is_retry = one.first.repeat == repeat_kind::retry;
    if (one.first.repeat == repeat_kind::none || one.is_stored_again || (is_retry && is_internal))
      return;
    append_repeat_note(drafts, sent, one.first);
    ++notes.count;
    if (!log_.parts.counters) return;
    const auto meter = log_.parts.counters->topics.of({std::string{sent_topic_of(sent)}});
    is_retry ? meter->count_retry() : meter->count_repeated_key();
  });
  if (notes.count == 0) return std::nullopt;
  notes.topic.value = repeats_topic;
  notes.drafts = byte_block{std::move(drafts)};
  notes.was_accepted = true;
  return notes;
}

void log_repeats::list_referrals(const local_send& batch, earlier_send& earlier) {
  auto next = earlier.messages.begin();
  for_each_record(batch.drafts.span(), [&](const record_view& sent) {
    auto& one = *next++;
    if (one.is_found() || store().repeats().keys().find(referral_hash_of(sent)).empty()) return;
    log_.appender.close_burst();
    one.first.referrals = find_referrals(*store().contents(), sent, log_.record_time());
  });
}

/// A slave's own clock must not take keys that it needs as the next master.
void log_repeats::expire() {
  store().repeats().expire(log_.role.is_copy() ? store().view()->newest_time()
                                               : log_.record_time());
}

local_send new_part_of(const local_send& batch, const earlier_send& earlier) {
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < earlier.messages.size(); ++i)
    if (earlier.messages[i].is_to_be_stored()) numbers.push_back(i);
  auto part = part_of(batch, numbers);
  part.lists_messages = true;
  return part;
}

/// Only the home of a key needs to find them again.
std::optional<local_send> referrals_for(const local_send& batch, const earlier_send& earlier) {
  const auto window = batch.key_layout != 0 ? batch.key_window : std::chrono::seconds{};
  local_send referrals;
  referrals.count = 0;
  byte_block::bytes drafts;
  auto next = earlier.messages.begin();
  for_each_record(batch.drafts.span(), [&](const record_view& sent) {
    if (next++->is_found()) return;
    append_referral(drafts, sent, batch.searcher, window);
    ++referrals.count;
  });
  if (referrals.count == 0) return std::nullopt;
  referrals.topic.value = repeats_topic;
  referrals.drafts = byte_block{std::move(drafts)};
  referrals.was_accepted = true;
  return referrals;
}

std::vector<stored_message> merge_messages(const earlier_send& earlier,
                                           const std::vector<stored_message>& added) {
  std::vector<stored_message> result;
  result.reserve(earlier.messages.size());
  auto next = added.begin();
  for (const auto& one : earlier.messages) {
    auto message = one.is_to_be_stored() ? *next++ : one.twin ? result[*one.twin] : one.first;
    message.repeat = one.first.repeat;
    if (one.twin) message.first_id = one.first.first_id;
    result.push_back(std::move(message));
  }
  return result;
}

} // namespace cafmq::writing
