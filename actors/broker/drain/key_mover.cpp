#include "actors/broker/drain/key_mover.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/broker/shared/held_keys.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/rules/name_rules.hpp"
#include "config/broker_config.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/log_extent.hpp"

namespace cafmq {

/// A batch must fit into a segment of the target, and into one of its requests.
key_mover::key_mover(std::shared_ptr<const store_view> store, std::shared_ptr<const held_keys> keys,
                     const broker_config& config)
    : store_(std::move(store)), keys_(std::move(keys)), broker_{config.broker_name},
      step_bytes_(std::min<std::int64_t>(config.store.mapped_file_size_commit_log / 8, 1 << 20)) {}

log_position key_mover::first_unmoved() const {
  return std::max({next_, log_position{keys_->first_position}, store_->extent().begin});
}

bool key_mover::is_done() const { return !keys_ || first_unmoved() >= store_->confirmed_end(); }

caf::expected<key_mover::step> key_mover::read() const {
  step result{{}, std::min(first_unmoved(), store_->confirmed_end())};
  result.batch.producer_group.value = tools_group;
  result.batch.topic.value = repeats_topic;
  result.batch.count = 0;
  const auto piece = store_->read_log(result.next, static_cast<std::int32_t>(step_bytes_));
  if (!piece) return piece.error();
  if (piece->is_damaged) {
    result.next = result.next + std::ssize(piece->bytes.span());
    return result;
  }
  const auto deletions = store_->deletions();
  const auto now = store_->newest_time();
  byte_block::bytes drafts;
  for (auto rest = piece->bytes.span(); !rest.empty() && result.next < piece->confirmed;) {
    const auto one = check_record(rest);
    assert(one.kind != record_kind::invalid);
    if (std::cmp_greater(drafts.size(), step_bytes_)) break;
    result.next = result.next + one.size;
    if (one.kind == record_kind::blank) break;
    if (!deletions.covers(sent_topic_of(one.record), one.record.position)
        && append_moved_key(drafts, one.record, broker_, now))
      ++result.batch.count;
    rest = rest.subspan(static_cast<std::size_t>(one.size));
  }
  result.batch.drafts = byte_block{std::move(drafts)};
  return result;
}

} // namespace cafmq
