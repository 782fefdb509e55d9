#include "actors/rules/feature_conflicts.hpp"

#include <array>

#include "actors/rules/definition_rules.hpp"
#include "messages/compaction.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

bool is_drained_broker(const feature_use& x) {
  return x.topic.topic.value.empty() && x.changes_queues;
}

constexpr std::array conflict_rows{
  feature_conflict{
    "A compacted topic with several queues or broker names",
    "A key that is sent to two queues keeps a value in each, and a deleted key can return",
    "Select the queue by the key, and keep the topic on one broker name",
    [](const feature_use& x) {
      return is_compacted(x.topic) && (x.broker_names > 1 || x.topic.write_queues > 1);
    }},
  feature_conflict{
    "A lite parent topic with several broker names, or with a change of its queues",
    "A lite topic can move to another queue, which reorders its messages",
    "Keep the parent on one broker name, and let its groups catch up before a change",
    [](const feature_use& x) {
      return type_of(x.topic) == message_type::lite && (x.broker_names > 1 || x.changes_queues);
    }},
  feature_conflict{"A static topic with several broker names",
                   "While one has no master, its keys go to other queues",
                   "Create the topic on one broker name, with replicas",
                   [](const feature_use& x) {
                     return x.topic.attributes.contains(static_mapping_attribute)
                            && x.broker_names > 1;
                   }},
  feature_conflict{"Broadcasting with a change of a FIFO topic's queues",
                   "A member can get newer messages of a message group before older ones",
                   "Give each instance a group of its own",
                   [](const feature_use& x) {
                     return x.is_broadcast && x.changes_queues
                            && type_of(x.topic) == message_type::fifo;
                   }},
  feature_conflict{"Light queues with a drain", "The drain does not wait for their consumers",
                   "Let them catch up before you stop the broker",
                   [](const feature_use& x) {
                     return is_drained_broker(x)
                            && setting_in(x.settings, "store.enableLmq") == "true";
                   }},
  feature_conflict{
    "Tiered storage with a drain",
    "The tier is not moved. Once the broker is stopped, its objects can neither be replayed nor "
    "expire",
    "To serve them again, run `cafmq store rebuild`",
    [](const feature_use& x) {
      return is_drained_broker(x)
             && !setting_in(x.settings, "store.tieredStoreFilePath").value_or("").empty();
    }},
  feature_conflict{"Transactions or compacted topics with `messageIndexEnable=false`",
                   "A restarted broker can confirm the rollback of a committed message, and keys "
                   "cannot be looked up",
                   "Keep the index on",
                   [](const feature_use& x) {
                     return (is_compacted(x.topic) || type_of(x.topic) == message_type::transaction)
                            && setting_in(x.settings, "store.messageIndexEnable") == "false";
                   }},
  feature_conflict{"Lite topics or light queues with a lag beyond the retention",
                   "Messages expire even while they are in flight", "Raise the retention"},
  feature_conflict{"One message group with both gRPC and CafMQ producers",
                   "They choose different queues, so the group has no order",
                   "Send each message group with one kind of client"},
  feature_conflict{"A FIFO topic on several broker names with `mqadmin wipeWritePerm`",
                   "Remoting producers can reorder a message group, and others cannot send one",
                   "Set `brokerPermission` instead"},
  feature_conflict{"A FIFO topic with a broker that is started again after its removal",
                   "Groups that had not consumed its messages get them after newer ones",
                   "Start it with an empty store"},
  feature_conflict{"A lane of ordered consumers with a filter that splits a message group",
                   "The lane and its parent get that message group in no common order",
                   "Filter only by properties that all its messages share"},
  feature_conflict{
    "Several broadcasting members of one group on one machine, with CafMQ's client",
    "They can swap offset files at a restart, so one skips what only the other has consumed",
    "Give each its own `client.instanceName`"},
  feature_conflict{
    "Tiered storage with a standby that is cut off until the disk exceeds `diskMaxUsedSpaceRatio`",
    "Uncopied segments leave the disk, so after a forced move they cannot be resent",
    "Size the disks for the longest cut"},
};

} // namespace

std::span<const feature_conflict> feature_conflicts() { return conflict_rows; }

std::string feature_conflicts_table() {
  std::string text =
    "| Combination | Effect | What to do | Reported |\n| --- | --- | --- | --- |\n";
  for (const auto& row : feature_conflicts()) {
    for (const auto cell : {row.features, row.effect, row.remedy})
      text.append("| ").append(cell) += ' ';
    text += row.applies != nullptr ? "| Yes |\n" : "| No |\n";
  }
  return text;
}

void conflict_findings::add(const feature_use& use, const broker_name& broker) {
  const auto& topic = use.topic.topic.value;
  for (const auto& row : feature_conflicts())
    if (row.applies != nullptr && row.applies(use))
      subjects_[&row].insert(topic.empty() ? "broker " + broker.value : "topic " + topic);
}

std::vector<conflict_findings::finding> conflict_findings::all() const {
  constexpr std::size_t named_max = 5;
  std::vector<finding> result;
  result.reserve(subjects_.size());
  for (const auto& [row, subjects] : subjects_) {
    auto& [what, remedy] = result.emplace_back();
    for (std::size_t count = 0; const auto& one : subjects)
      if (++count <= named_max) what.append(count == 1 ? "" : ", ") += one;
    if (subjects.size() > named_max)
      what.append(" and ").append(std::to_string(subjects.size() - named_max)) += " more";
    what.append(": ").append(row->features).append(". ") += row->effect;
    remedy.append(row->remedy) += '.';
    std::erase(what, '`');
    std::erase(remedy, '`');
  }
  return result;
}

} // namespace cafmq
