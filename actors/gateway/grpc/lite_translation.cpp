#include "actors/gateway/grpc/lite_translation.hpp"

#include <functional>
#include <utility>

#include "actors/rules/lite_rules.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway::grpc {

namespace {

/// False: its policy is unknown.
bool read_lite_start(const pb::OffsetOption& option, sync_lite_topics& to) {
  const auto set = [&](lite_start start, std::int64_t value = 0) {
    to.start = start;
    to.start_value = value;
    return true;
  };
  switch (option.offset_type_case()) {
    case pb::OffsetOption::kOffset: return set(lite_start::offset, option.offset());
    case pb::OffsetOption::kTailN: return set(lite_start::tail, option.tail_n());
    case pb::OffsetOption::kTimestamp: return set(lite_start::time, option.timestamp());
    default: break;
  }
  if (option.policy() == pb::OffsetOption::MIN) return set(lite_start::first);
  if (option.policy() == pb::OffsetOption::MAX) return set(lite_start::end);
  return option.policy() == pb::OffsetOption::LAST;
}

} // namespace

verdict check_lite_topic(const std::string& name) {
  const auto why = check_lite_name(name);
  return why ? verdict{pb::ILLEGAL_LITE_TOPIC, sentence(why)} : verdict{};
}

verdict read_lite_sync(const pb::SyncLiteSubscriptionRequest& request, sync_lite_topics& result) {
  for (const auto& found : {check_topic(request.topic()), check_group(request.group())})
    if (!found.is_ok()) return found;
  result.topic.value = request.topic().name();
  result.group.value = request.group().name();
  switch (request.action()) {
    case pb::PARTIAL_ADD: result.change = lite_change::add; break;
    case pb::PARTIAL_REMOVE: result.change = lite_change::remove; break;
    case pb::COMPLETE_ADD:
    case pb::COMPLETE_REMOVE: result.change = lite_change::replace; break;
    default: return {pb::BAD_REQUEST, "the action of the lite subscription is unknown"};
  }
  if (request.action() == pb::COMPLETE_REMOVE) return {};
  for (const auto& name : request.lite_topic_set()) {
    if (auto found = check_lite_topic(name); !found.is_ok()) return found;
    result.names.push_back(name);
  }
  if (result.change == lite_change::add && !read_lite_start(request.offset_option(), result))
    return {pb::BAD_REQUEST, "the policy of the offset option is unknown"};
  return verdict_of(check_lite_sync(result));
}

bool lite_topic_set::insert(const std::string& name) {
  if (!names_.insert(name).second) return false;
  revision_ ^= std::hash<std::string>{}(name);
  return true;
}

bool lite_topic_set::erase(const std::string& name) {
  if (names_.erase(name) == 0) return false;
  revision_ ^= std::hash<std::string>{}(name);
  return true;
}

lite_topic_set::difference lite_topic_set::apply(sync_lite_topics& change) {
  difference result;
  change.revision_before = revision_;
  if (change.change == lite_change::replace) {
    result.has_completed = !std::exchange(is_complete_, true);
    const std::set<std::string> kept(change.names.begin(), change.names.end());
    for (const auto& name : names_)
      if (!kept.contains(name)) result.removed.push_back(name);
    for (const auto& name : result.removed)
      erase(name);
  }
  for (const auto& name : change.names) {
    if (change.change != lite_change::remove) {
      if (insert(name)) result.added.push_back(name);
    } else if (erase(name)) {
      result.removed.push_back(name);
    }
  }
  change.revision = revision_;
  return result;
}

void lite_topic_set::revert(const difference& done) {
  for (const auto& name : done.added)
    erase(name);
  for (const auto& name : done.removed)
    insert(name);
  if (done.has_completed) is_complete_ = false;
}

sync_lite_topics lite_topic_set::restate(const pop_messages& pop) const {
  sync_lite_topics result{pop.group, pop.client, pop.topic};
  result.change = is_complete_ ? lite_change::replace : lite_change::restore;
  result.names.assign(names_.begin(), names_.end());
  result.revision = revision_;
  return result;
}

} // namespace cafmq::gateway::grpc
