#include "actors/broker/store/indexes/earlier_send.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/indexes/key_holders.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/same_write.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/deduplication.hpp"
#include "messages/delay.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

/// A client gives up long before. What waits in a broker was born earlier.
constexpr wall_time_ms looked_back_max = 3'600'000;
constexpr std::int64_t units_looked_at_max = 4096;
constexpr std::size_t same_hash_max = 64;
/// All sends wait for this search, and a sender chooses the keys that share a chain.
constexpr std::int64_t chain_steps_max = 16'384;

std::string_view unique_key_of(const record_view& record) {
  return find_property(record.properties, property::unique_key);
}

bool may_be_in_repeat_index(const store_contents& contents, const local_send& batch,
                            wall_time_ms now) {
  return !batch.was_accepted
         && (batch.sender_code != 0 || contents.repeats.expects_late_attempt(now));
}

/// What an operator resends takes its key, but is stored whoever has that.
bool checks_keys(const local_send& batch) {
  return batch.key_window.count() > 0 && batch.producer_group.value != tools_group;
}

/// Whether `repeat_index` may lack another attempt of the send.
bool needs_key_index(const store_contents& contents, const local_send& batch,
                     const record_view& sent, wall_time_ms now) {
  constexpr wall_time_ms young_max = std::chrono::milliseconds{retry_window}.count() / 2;
  if (batch.repeated) return true;
  if (!contents.config.message_index_enable) return false;
  if (batch.sender_code != 0) return sent.born_timestamp < now - young_max;
  // An attempt through another broker is not marked, and can arrive after the key has expired.
  return checks_keys(batch) && !batch.was_accepted
         && sent.born_timestamp < now - std::chrono::milliseconds{batch.key_window}.count() / 2;
}

/// Finds the records that other attempts of the sends in a batch have stored.
class attempt_search {
public:
  attempt_search(const store_contents& contents, const local_send& batch, wall_time_ms now)
      : contents_(contents), batch_(batch), now_(now) {}

  /// For each draft in turn. Equal drafts of one request were meant, so a record is found once.
  std::optional<stored_record> find_next(const record_view& sent) {
    auto found = find(sent);
    is_in_run_ = found.has_value();
    if (!found) return found;
    behind_last_ = found->record.position + found->record.size;
    if (batch_.sender_code == 0) taken_.insert(found->record.position);
    return found;
  }

private:
  std::optional<stored_record> find(const record_view& sent) const {
    const auto id = unique_key_of(sent);
    if (id.empty()) return std::nullopt;
    if (may_be_in_repeat_index(contents_, batch_, now_))
      if (auto found = first_match(contents_.repeats.ids().find(id_hash_of(sent)), sent))
        return found;
    // An attempt has stored neighbours, so the index is needed only where such a run can begin.
    // It has left out each message whose key was held, and a power failure can have taken any.
    const bool may_begin_run = is_in_run_ || checks_keys(batch_) || has_damage_;
    if (!may_begin_run || !needs_key_index(contents_, batch_, sent, now_)) return std::nullopt;
    if (behind_last_)
      if (auto found = first_match({*behind_last_}, sent)) return found;
    return first_match(candidates(sent, id), sent);
  }

  void add_indexed(std::string_view topic, const record_view& sent, std::string_view id,
                   std::vector<log_position>& to) const {
    const auto newest = contents_.newest_time.load(std::memory_order_relaxed);
    const auto born = std::max<wall_time_ms>(0, sent.born_timestamp); // any number, from a client
    const auto hash = index_hash(java_hash(id, java_hash("#", java_hash(topic))));
    const auto add = [&](const caf::expected<std::vector<log_position>>& found) {
      if (found) to.insert(to.end(), found->begin(), found->end());
    };
    // Not verified: sends wait for it, and a miss costs only a duplicate.
    add(contents_.index.find({hash, std::min(newest, born) - looked_back_max, INT64_MAX,
                              same_hash_max, chain_steps_max, false}));
    // A former master's last deliveries are at the end of the log, whatever its clock said.
    if (batch_.was_accepted)
      add(contents_.index.find_in_newest({hash, 0, INT64_MAX, same_hash_max, chain_steps_max}));
  }

  /// Records of the log that may be `sent`.
  std::vector<log_position> candidates(const record_view& sent, std::string_view id) const {
    std::vector<log_position> positions;
    if (has_indexed_keys(contents_.config, sent)) {
      add_indexed(batch_.topic.value, sent, id, positions);
      if (has_become_due(sent)) add_indexed(timer_topic, sent, id, positions);
      return positions;
    }
    const auto add_newest = [&](const stored_queue& queue) {
      const auto max = queue.units.max();
      const auto from = std::max(queue.units.min(), max + -units_looked_at_max);
      if (const auto units = queue.units.read(from, static_cast<std::size_t>(max - from)))
        for (const auto& unit : *units)
          positions.push_back(unit.position);
    };
    if (batch_.was_accepted) { // the topic may have had other queues at the first attempt
      for (const auto& queue : contents_.queues.of_topic(batch_.topic.value))
        add_newest(*queue);
    } else if (const auto queue = contents_.queues.find(batch_.topic.value, batch_.queue)) {
      add_newest(*queue);
    }
    return positions;
  }

  /// An earlier attempt can have stored it as a timer.
  bool has_become_due(const record_view& sent) const {
    return !batch_.was_accepted && !find_property(sent.properties, past_delivery_property).empty();
  }

  /// D24: a transaction or timer goes on in later copies of its record, and the first one then
  /// counts as done. If a later one is damaged, only the message that is sent again can replace it.
  bool may_have_lost_its_copy(const record_view& stored) const {
    return !batch_.was_accepted && (stored.topic == half_topic || stored.topic == timer_topic)
           && std::ranges::any_of(contents_.damage.all(),
                                  [&](const log_gap& gap) { return gap.begin > stored.position; });
  }

  bool is_attempt(const record_view& stored, const record_view& sent) const {
    if (batch_.sender_code != 0) {
      const auto mark = mark_of(stored);
      return mark.expects_retry && !planted(bug::store_sdk_retry)
             && (mark.window.count() > 0 || mark.sender_code == batch_.sender_code)
             && is_same_sdk_send(stored, sent);
    }
    if (stored.topic != sent.topic)
      return stored.topic == timer_topic && has_become_due(sent)
             && sent_topic_of(stored) == sent.topic && is_same_write(stored, sent);
    // What has waited here goes to another queue if the topic's queues have changed meanwhile. An
    // attempt at another broker has named a queue of that one.
    return (stored.queue == batch_.queue || batch_.was_accepted || checks_keys(batch_))
           && is_same_write(stored, sent);
  }

  std::optional<stored_record> first_match(const std::vector<log_position>& positions,
                                           const record_view& sent) const {
    for (const auto position : positions) {
      if (position < batch_.not_before || taken_.contains(position)) continue;
      auto stored = read_first_copy(contents_, position);
      if (stored && is_attempt(stored->record, sent) && !may_have_lost_its_copy(stored->record))
        return stored;
    }
    return std::nullopt;
  }

  const store_contents& contents_;
  const local_send& batch_;
  wall_time_ms now_;
  bool has_damage_ = batch_.repeated && !contents_.damage.all().empty();
  bool is_in_run_ = true; ///< this is the first draft, or the last one was found
  std::optional<log_position> behind_last_;
  std::set<log_position> taken_;
};

bool has_equal_hashes(const std::vector<std::uint64_t>& hashes) {
  if (hashes.size() < 2) return false;
  std::vector<std::uint64_t> slots(std::bit_ceil(4 * hashes.size())); // sorting takes much longer
  return std::ranges::any_of(hashes, [&](std::uint64_t hash) {
    auto at = hash;
    while (slots[at &= slots.size() - 1] != 0 && slots[at] != hash)
      ++at;
    return std::exchange(slots[at], hash) == hash;
  });
}

caf::error other_body(const record_view& sent, const record_view& first) {
  constexpr std::size_t shown_bytes_max = 200;
  return make_error(
    error_reason::key_conflict,
    "topic " + std::string{sent_topic_of(sent)} + " deduplicates, and "
      + (first.topic == half_topic ? "the open transaction of message " : "message ")
      + std::string{unique_key_of(first).substr(0, shown_bytes_max)} + " has the key '"
      + std::string{deduplication_key_in(sent.properties).substr(0, shown_bytes_max)}
      + "' with another body; give each message its own DEDUP_KEY, or a new id");
}

/// Judges the drafts of a batch in turn.
class batch_search {
public:
  batch_search(const store_contents& contents, const local_send& batch, wall_time_ms now)
      : contents_(contents), batch_(batch), now_(now), attempts_(contents, batch, now) {}

  earlier_send run(const std::vector<record_view>& drafts) && {
    for (const auto& sent : drafts) {
      auto& one = result_.messages.emplace_back();
      one.is_searched = batch_.only_finds;
      if (const auto attempt = attempts_.find_next(sent))
        note(one, attempt->record, repeat_kind::retry);
      else if (checks_keys(batch_) && !deduplication_key_in(sent.properties).empty())
        find_key(one, sent);
      if (one.first.repeat == repeat_kind::none && !batch_.only_finds) find_twin(one, drafts);
      if (result_.conflict) break;
    }
    return std::move(result_);
  }

private:
  void note(earlier_send::message& one, const record_view& stored, repeat_kind kind) {
    one.first = first_copy_of(stored);
    one.first.repeat = kind;
    result_.end = std::max(result_.end, stored.position + stored.size);
  }

  /// A committed message with another body was accepted, so it cannot be refused any more.
  void refuse_other_body(const record_view& sent, const record_view& first) {
    if (!batch_.was_accepted) result_.conflict = other_body(sent, first);
  }

  void find_key(earlier_send::message& one, const record_view& sent) {
    const key_query query{sent_topic_of(sent), deduplication_key_in(sent.properties),
                          batch_.key_window, now_};
    const auto holders = find_key_holders(contents_, query);
    for (const auto& holder : holders) {
      if (!has_same_body(holder.record, sent)) continue;
      const bool is_own =
        unique_key_of(holder.record) == unique_key_of(sent)
        && (batch_.sender_code != 0 || holder.record.born_timestamp == sent.born_timestamp);
      note(one, holder.record, is_own ? repeat_kind::retry : repeat_kind::same_key);
      one.is_stored_again = sent.topic == half_topic;
      return;
    }
    if (!holders.empty()) return refuse_other_body(sent, holders.front().record);
    if (batch_.was_accepted) return;
    for (const auto& half : find_open_halves(contents_, query)) {
      if (!has_same_body(half.record, sent))
        refuse_other_body(sent, half.record);
      else if (batch_.only_finds && sent.topic == half_topic)
        one.is_stored_again = true;
      else if (batch_.only_finds) // that commit would not find a copy on another broker
        one.first = failed_message(make_error(
          errc::system_busy, "transaction " + std::string{unique_key_of(half.record)}
                               + " has the same deduplication key, and is open; send the message "
                                 "again when it has ended"));
      result_.may_conflict_end = static_cast<bool>(result_.conflict);
    }
  }

  /// A gateway joins the sends that arrive together, and an application can repeat a key at once.
  void find_twin(earlier_send::message& one, const std::vector<record_view>& drafts) {
    const auto number = result_.messages.size() - 1;
    const auto& sent = drafts[number];
    const auto earlier = [&](auto& numbers, std::string_view name) -> const record_view* {
      const auto first = numbers.try_emplace(name, number).first->second;
      return first == number || name.empty() ? nullptr : &drafts[first];
    };
    const auto* first = batch_.sender_code != 0 ? earlier(ids_, unique_key_of(sent)) : nullptr;
    auto kind = repeat_kind::retry;
    if (first == nullptr || !is_same_sdk_send(*first, sent)) {
      if (!checks_keys(batch_)) return;
      first = earlier(keys_, deduplication_key_in(sent.properties));
      if (first == nullptr) return;
      if (!has_same_body(*first, sent)) return refuse_other_body(sent, *first);
      if (sent.topic == half_topic) return;
      kind = repeat_kind::same_key;
    }
    one.twin = static_cast<std::size_t>(first - drafts.data());
    // The attempt that this one retries can itself be a repeat.
    const auto& twin = result_.messages[*one.twin].first;
    const bool is_first_copy = twin.repeat == repeat_kind::none;
    one.first.repeat = is_first_copy ? kind : twin.repeat;
    one.first.first_id = is_first_copy ? unique_key_of(*first) : twin.first_id;
  }

  const store_contents& contents_;
  const local_send& batch_;
  wall_time_ms now_;
  attempt_search attempts_;
  std::map<std::string_view, std::size_t> ids_, keys_; ///< of the new messages
  earlier_send result_;
};

} // namespace

std::optional<std::int32_t> repeat_mark_for(const local_send& batch) {
  const auto& topic = batch.topic.value;
  // A half message that stays open, or a moved key.
  if (batch.was_accepted && (topic == half_topic || topic == repeats_topic)) return std::nullopt;
  const bool may_come_again = !batch.was_accepted && (batch.sender_code != 0 || batch.repeated);
  if (!may_come_again && batch.key_window.count() == 0) return 0;
  if (topic == timer_topic && recall_by(check_record(batch.drafts.span()).record)) return 0;
  // While its key is held, that finds the retries of all but a half message.
  const bool is_found_by_key =
    checks_keys(batch) && batch.key_window >= retry_window && topic != half_topic;
  // The key's next home must find an open transaction. Each check renews the mark, but a short
  // window would end between two checks.
  const auto window = topic == half_topic && batch.key_window.count() > 0
                        ? std::max<std::chrono::seconds>(batch.key_window, retry_window)
                        : batch.key_window;
  return flag_bits_of({may_come_again && !is_found_by_key, window, batch.sender_code});
}

bool may_have_earlier_send(const store_contents& contents, const local_send& batch,
                           wall_time_ms now) {
  if (batch.repeated) return true;
  const bool checks_ids = may_be_in_repeat_index(contents, batch, now);
  const bool has_keys = checks_keys(batch);
  if (!checks_ids && !has_keys) return false;
  const auto& index = contents.repeats;
  const auto count = batch.drafts.size() / record_fixed_bytes_v1; // at most
  std::vector<std::uint64_t> ids, keys;
  if (checks_ids) ids.reserve(count);
  if (has_keys) keys.reserve(count);
  bool is_old = false;
  for_each_record(batch.drafts.span(), [&](const record_view& sent) {
    const auto topic = sent_topic_of(sent);
    is_old |= needs_key_index(contents, batch, sent, now);
    if (checks_ids) ids.push_back(id_hash_of(sent));
    if (!has_keys) return;
    const auto key = deduplication_key_in(sent.properties);
    keys.push_back(repeat_hash(repeat_name::key, topic, key));
    if (index.may_have_halves(now)) keys.push_back(repeat_hash(repeat_name::half_key, topic, key));
  });
  return is_old || index.ids().contains_any(ids) || index.keys().contains_any(keys)
         || (batch.sender_code != 0 && has_equal_hashes(ids)) || has_equal_hashes(keys);
}

earlier_send find_earlier_send(const store_contents& contents, const local_send& batch,
                               wall_time_ms now) {
  std::vector<record_view> drafts;
  const bool is_valid = for_each_record(batch.drafts.span(), [&](const record_view& sent) {
    if (sent.topic == batch.topic.value) drafts.push_back(sent);
  });
  if (!is_valid || std::cmp_not_equal(drafts.size(), batch.count)) return {}; // it is refused
  auto result = batch_search{contents, batch, now}.run(drafts);
  if (std::ranges::none_of(result.messages, &earlier_send::message::is_found))
    result.messages.clear();
  return result;
}

} // namespace cafmq
