#include "actors/broker/store/indexes/dispatch.hpp"

#include <algorithm>
#include <cassert>
#include <span>
#include <utility>

#include "actors/broker/store/light/light_queues.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/metadata_log.hpp"
#include "messages/send_receipt.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

/// Whether a property asks for a later delivery (RocketMQ: MessageConst.java).
bool defers(std::string_view name, std::string_view value) {
  if (name == "TRAN_MSG") return value == "true";
  return (name == property::delay || name == property::delay_seconds
          || name == property::delay_milliseconds || name == property::deliver_at)
         && positive_number(value) > 0;
}

} // namespace

caf::error record_dispatch::refusal() const {
  if (deferred_by.empty())
    return make_error(errc::message_illegal,
                      "the message names light queues in INNER_MULTI_DISPATCH; the broker needs "
                      "enableLmq and enableMultiDispatch for that");
  return make_error(errc::not_supported,
                    "a message has the property " + std::string{deferred_by}
                      + ", which defers its delivery: send delayed messages one at a time, and "
                        "transactional messages in a transaction");
}

bool takes_offset(const record_view& record) {
  const auto transaction = record.transaction_type();
  return transaction != sys_flag::transaction_prepared
         && transaction != sys_flag::transaction_rollback;
}

bool has_indexed_keys(const store_config& config, const record_view& record) {
  return config.message_index_enable || record.topic == parked_topic
         || !release_origin(record.properties).empty()
         || (record.topic == schedule_topic
             && !find_property(record.properties, resent_from_property).empty());
}

/// One pass over the properties: this runs for each message that is sent.
record_dispatch dispatch(const record_view& record, const delay_levels& delays,
                         std::int32_t key_seed, std::vector<index_key>* keys) {
  record_dispatch result{{record.position, record.size, 0}, true, {}};
  const auto transaction = record.transaction_type();
  result.takes_offset =
    transaction != sys_flag::transaction_prepared && transaction != sys_flag::transaction_rollback;
  if (transaction == sys_flag::transaction_rollback) keys = nullptr;
  const auto enter = [&](std::string_view key) {
    if (keys != nullptr)
      keys->push_back(
        {index_hash(java_hash(key, key_seed)), record.position, record.store_timestamp});
  };
  std::string_view delay;
  for_each_property(record.properties, [&](std::string_view name, std::string_view value) {
    if (name == property::tags)
      result.unit.tags_code = java_hash(value);
    else if (name == property::unique_key)
      enter(value);
    else if (name == property::keys)
      for_each_key(value, enter);
    else if (name == light_names_property)
      result.needs_light_queues = names_light_queue(value);
    else if (defers(name, value)) {
      result.deferred_by = name;
      if (name == property::delay) delay = value;
    }
  });
  if (!delay.empty() && record.topic == schedule_topic) {
    result.unit.tags_code = record.store_timestamp + delays.delay(positive_number(delay)).count();
    result.deferred_by = {};
  }
  if (record.topic == half_topic || record.topic == parked_topic) result.deferred_by = {};
  if (record.topic == timer_topic) {
    result.unit.tags_code = timer_code(record.properties);
    result.deferred_by = {};
  }
  return result;
}

caf::expected<byte_block> burst_dispatch::number(const local_send& batch) {
  if (!contents_.light) return batch.drafts;
  return contents_.light->number(batch);
}

void burst_dispatch::begin(std::shared_ptr<stored_queue> queue) {
  const auto next = queue->next;
  runs_.push_back({std::move(queue), next, next, units_.size(), keys_.size()});
}

record_dispatch burst_dispatch::add(const record_view& record) {
  assert(!runs_.empty());
  auto& run = runs_.back();
  auto result = dispatch(record, contents_.delays, run.queue->key_seed,
                         has_indexed_keys(contents_.config, record) ? &keys_ : nullptr);
  if (contents_.light) {
    contents_.light->stage(record);
    result.needs_light_queues &=
      !contents_.opened_with.enable_lmq || !contents_.opened_with.enable_multi_dispatch;
  }
  if (!result.takes_offset) return result;
  contents_.repeats.add(record);
  assert(record.offset == run.queue->next);
  if (units_.size() == run.first_unit) run.first = record.offset;
  units_.push_back(result.unit);
  run.queue->next = record.offset + 1;
  return result;
}

void burst_dispatch::drop_last() {
  assert(!runs_.empty());
  const auto& run = runs_.back();
  run.queue->next = run.former_next;
  if (contents_.light && run.first_unit < units_.size())
    contents_.light->unstage(units_[run.first_unit].position);
  units_.resize(run.first_unit);
  keys_.resize(run.first_key);
  runs_.pop_back();
}

void burst_dispatch::drop_all() {
  for (auto run = runs_.rbegin(); run != runs_.rend(); ++run)
    run->queue->next = run->former_next;
  if (contents_.light) contents_.light->unstage({0});
  clear();
}

void burst_dispatch::clear() {
  runs_.clear();
  units_.clear();
  keys_.clear();
}

caf::expected<void> burst_dispatch::enter(wall_time_ms now, view shown,
                                          std::vector<advanced_queue>& advanced) {
  caf::expected<void> result = caf::unit;
  std::vector<stored_queue*> touched;
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    const auto& run = runs_[i];
    const auto end = i + 1 < runs_.size() ? runs_[i + 1].first_unit : units_.size();
    if (end == run.first_unit) continue;
    auto& queue = *run.queue;
    if (shown == view::hidden) queue.units.show_until(queue.units.shown_max());
    queue.units.append(run.first, std::span{units_}.subspan(run.first_unit, end - run.first_unit));
    if (const auto& last = units_[end - 1]; queue.name.topic.value != metadata_topic)
      contents_.messages_end.store((last.position + last.size).value, std::memory_order_relaxed);
    if (!std::exchange(queue.touched, true)) touched.push_back(&queue);
  }
  if (!keys_.empty())
    if (auto put = contents_.index.put(keys_, now); !put) result = put;
  advanced.reserve(touched.size());
  for (auto* queue : touched) {
    queue->touched = false;
    assert(queue->next == queue->units.max());
    if (shown == view::shown) queue->units.show_all();
    if (queue->units.unwritten() >= unwritten_units_max)
      if (auto written = queue->units.write_out(); !written) result = written;
    advanced.push_back({queue->name, queue->units.max()});
  }
  if (const auto& light = contents_.light) {
    if (light->enter()) advanced.push_back({all_light_queues(), {light->index().end()}});
    if (auto written = light->write_if_due(); !written) result = written;
  }
  clear();
  return result;
}

} // namespace cafmq
