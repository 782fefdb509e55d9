#include "messages/codec/metadata_json.hpp"

#include <array>
#include <charconv>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>

#include "messages/codec/group_json.hpp"
#include "messages/codec/json_shape.hpp"
#include "messages/codec/lenient_json.hpp"
#include "messages/codec/pop_json.hpp"
#include "messages/codec/shallow_json.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

using json = nlohmann::json;
using json_shape::integer_of;
using json_shape::shape_fault;

constexpr char copy_mark = '/';

json parse_object(std::string_view text) {
  auto parsed = parse_shallow_json(quote_json_keys(text));
  if (parsed.is_discarded()) throw shape_fault{"it is not JSON"};
  if (!parsed.is_object()) throw shape_fault{"it is not a JSON object"};
  parsed.erase(checkpoint_key);
  return parsed;
}

/// Takes the object `key` out of `from`; an absent or null one is empty.
json take_object(json& from, const char* key) {
  auto found = from.find(key);
  if (found == from.end()) return json::object();
  auto taken = std::move(*found);
  from.erase(found);
  if (taken.is_null()) return json::object();
  if (!taken.is_object()) throw shape_fault{std::string{"its "} + key + " is not an object"};
  return taken;
}

/// Takes the member `key` out of `from`, where it is present, and keeps `into` where it is not.
void take(json& from, const char* key, std::int64_t& into) {
  auto found = from.find(key);
  if (found == from.end()) return;
  if (!found->is_null()) into = integer_of(*found, key);
  from.erase(found);
}

void take(json& from, const char* key, std::int32_t& into) {
  std::int64_t wide = into;
  take(from, key, wide);
  if (wide < std::numeric_limits<std::int32_t>::min()
      || wide > std::numeric_limits<std::int32_t>::max())
    throw shape_fault{std::string{"its value of "} + key + " is beyond 32 bits"};
  into = static_cast<std::int32_t>(wide);
}

void take(json& from, const char* key, bool& into) {
  auto found = from.find(key);
  if (found == from.end()) return;
  if (!found->is_null() && !found->is_boolean())
    throw shape_fault{std::string{"its value of "} + key + " is neither true nor false"};
  if (found->is_boolean()) into = found->get<bool>();
  from.erase(found);
}

/// A number that is the name of a member.
std::int64_t number_of(const std::string& name) {
  std::int64_t number = 0;
  const auto* last = name.data() + name.size();
  const auto [end, problem] = std::from_chars(name.data(), last, number);
  if (problem != std::errc{} || end != last) throw shape_fault{"\"" + name + "\" is not a number"};
  return number;
}

data_version take_version(json& document) {
  data_version version;
  auto stored = take_object(document, "dataVersion");
  take(stored, "counter", version.counter);
  take(stored, "timestamp", version.timestamp);
  if (!stored.empty()) document["dataVersion"] = std::move(stored); // stateVersion, from 5.0 on
  return version;
}

void put_version(json& document, const data_version& version) {
  auto& to = document["dataVersion"];
  to["counter"] = version.counter;
  to["timestamp"] = version.timestamp;
}

/// The members that `others` kept, if any.
json restore(const std::string& others) {
  auto kept = parse_shallow_json(others);
  return kept.is_object() ? kept : json::object();
}

/// Whatever bytes a name holds, the file stays JSON.
std::string text_of(const json& document) {
  return document.dump(1, '\t', false, json::error_handler_t::replace) + '\n';
}

std::string quoted(const std::string& text) {
  return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
}

/// Keeps of `table`, whose known members were taken out, the entries that still hold something.
json remaining(json table) {
  for (auto entry = table.begin(); entry != table.end();)
    entry = entry->empty() ? table.erase(entry) : std::next(entry);
  return table;
}

/// Runs `read` and turns a fault into an error that names the file and what to do.
template <class Document, class Read>
caf::expected<Document>
read_document(const char* file, Read read,
              const char* advice = "restore it from its .bak or remove it") {
  try {
    return read();
  } catch (const shape_fault& fault) {
    return make_error(errc::store_corrupt, std::string{"config/"} + file + " cannot be read: "
                                             + fault.sentence + "; " + advice);
  }
}

topic_config take_topic(const std::string& name, json& entry) {
  if (!entry.is_object()) throw shape_fault{"its entry of topic " + name + " is not an object"};
  topic_config topic;
  topic.topic = {name};
  entry.erase("topicName");
  take(entry, "readQueueNums", topic.read_queues);
  take(entry, "writeQueueNums", topic.write_queues);
  take(entry, "perm", topic.perm);
  take(entry, "topicSysFlag", topic.sys_flag);
  take(entry, "order", topic.order);
  take(entry, "createdMs", topic.created);
  auto attributes = take_object(entry, "attributes");
  for (auto& [key, value] : attributes.items()) {
    if (!value.is_string()) throw shape_fault{"an attribute of topic " + name + " is not text"};
    topic.attributes.emplace(key, value.get<std::string>());
  }
  return topic;
}

/// Settings of RocketMQ 5. A file gets them only if it had them, or if they are not the defaults.
constexpr std::array newer_group_keys{"attributes", "consumeMessageOrderly", "consumeTimeoutMinute",
                                      "groupRetryPolicy", "groupSysFlag"};

void put_group(json& entry, const group_name& name, const group_settings& group) {
  static const auto usual = [] {
    json made;
    put_group_settings(made, {}, {});
    return made;
  }();
  const auto before = entry;
  put_group_settings(entry, name, group);
  put_request_modes(entry, group);
  for (const auto* key : newer_group_keys)
    if (!before.contains(key) && entry[key] == usual[key]) entry.erase(key);
}

group_settings take_group(const std::string& name, json& entry) {
  if (!entry.is_object()) throw shape_fault{"its entry of group " + name + " is not an object"};
  group_settings group;
  entry.erase("groupName");
  take(entry, "consumeEnable", group.consume_enable);
  take(entry, "consumeBroadcastEnable", group.consume_broadcast_enable);
  take(entry, "retryQueueNums", group.retry_queues);
  take(entry, "retryMaxTimes", group.retry_times_max);
  const auto before = entry;
  take_group_settings(entry, group); // earlier releases did not read these, so none stops a start
  for (const auto* key : newer_group_keys)
    if (before.contains(key)) entry[key] = before[key];
  return group;
}

/// Stands for an @ in the name of a light queue or its group, which has no control characters.
constexpr char escaped_at = '\x1f';

std::string with_replaced(std::string text, char from, char to) {
  std::ranges::replace(text, from, to);
  return text;
}

/// `<topic>@<group>`; a key that does not have exactly one @ belongs to nobody.
std::optional<group_topic> parse_group_topic(const std::string& key) {
  auto at = key.find('@');
  if (at == std::string::npos || key.find('@', at + 1) != std::string::npos) return std::nullopt;
  return group_topic{{with_replaced(key.substr(0, at), escaped_at, '@')},
                     {with_replaced(key.substr(at + 1), escaped_at, '@')}};
}

std::map<queue_id, queue_offset> offsets_of(const std::string& key, const json& entry) {
  if (!entry.is_object()) throw shape_fault{"its offsets of " + key + " are not an object"};
  std::map<queue_id, queue_offset> offsets;
  for (auto& [queue_text, value] : entry.items()) {
    std::int32_t queue = -1;
    auto end = queue_text.data() + queue_text.size();
    auto [stop, problem] = std::from_chars(queue_text.data(), end, queue);
    if (problem != std::errc{} || stop != end || queue < 0)
      throw shape_fault{"'" + queue_text + "' in the offsets of " + key + " is not a queue id"};
    offsets[{queue}] = {integer_of(value, key)};
  }
  return offsets;
}

} // namespace

caf::expected<topics_document> read_topics_json(std::string_view text) {
  return read_document<topics_document>("topics.json", [&] {
    auto source = parse_object(text);
    topics_document document;
    document.version = take_version(source);
    auto table = take_object(source, "topicConfigTable");
    for (auto& [name, entry] : table.items())
      document.topics.emplace(topic_name{name}, take_topic(name, entry));
    source["topicConfigTable"] = remaining(std::move(table));
    document.others = source.dump();
    return document;
  });
}

std::string write_topics_json(const topics_document& document) {
  auto out = restore(document.others);
  put_version(out, document.version);
  auto kept = std::move(out["topicConfigTable"]);
  auto& table = out["topicConfigTable"] = json::object();
  for (const auto& [name, topic] : document.topics) {
    auto entry =
      kept.is_object() && kept.contains(name.value) ? std::move(kept[name.value]) : json::object();
    entry.emplace("topicFilterType", "SINGLE_TAG");
    entry["topicName"] = name.value;
    entry["readQueueNums"] = topic.read_queues;
    entry["writeQueueNums"] = topic.write_queues;
    entry["perm"] = topic.perm;
    entry["topicSysFlag"] = topic.sys_flag;
    entry["order"] = topic.order;
    entry["attributes"] = topic.attributes;
    if (topic.created > 0) entry["createdMs"] = topic.created; // unknown to Apache's brokers
    table[name.value] = std::move(entry);
  }
  return text_of(out);
}

namespace {

void read_site(json& source, store_identity& to) {
  const auto name = source.find("name");
  if (name == source.end() || !name->is_string()) throw shape_fault{"its site has no name"};
  to.site = name->get<std::string>();
  take(source, "generation", to.role.generation);
  take(source, "isActive", to.role.is_active);
  take(source, "handoverEpoch", to.role.handover.epoch);
  take(source, "handoverEnd", to.role.handover.log_end.value);
  // Up to format 6, the end of a role without a handover is the time of the choice.
  if (to.role.handover.epoch == 0)
    to.role.chosen_at = std::exchange(to.role.handover.log_end, {}).value;
  take(source, "chosenAt", to.role.chosen_at);
  if (const auto ids = source.find("handoverInSync"); ids != source.end())
    for (const auto& id : *ids)
      if (id.is_number_integer()) to.role.handover.in_sync.push_back(id.get<std::int64_t>());
}

} // namespace

caf::expected<store_identity> read_identity_json(std::string_view text) {
  return read_document<store_identity>("storeIdentity.json", [&] {
    auto source = parse_object(text);
    store_identity identity;
    if (auto id = source.find("storeId"); id != source.end() && id->is_string())
      identity.id = id->get<std::string>();
    if (identity.id.empty()) throw shape_fault{"it has no storeId"};
    take(source, "epoch", identity.epoch);
    if (auto run = source.find("machineRun"); run != source.end() && run->is_string())
      identity.machine_run = run->get<std::string>();
    take(source, "lostEnds", identity.lost_ends);
    take(source, "lacksMessages", identity.lacks_messages);
    take(source, "isReplaced", identity.is_replaced);
    if (auto members = source.find("members"); members != source.end() && members->is_object())
      for (const auto& [id, address] : members->items())
        if (address.is_string()) identity.members[number_of(id)] = address.get<std::string>();
    if (auto site = source.find("site"); site != source.end()) read_site(*site, identity);
    return identity;
  });
}

std::string write_identity_json(const store_identity& identity) {
  json out{{"storeId", identity.id},
           {"epoch", identity.epoch},
           {"machineRun", identity.machine_run},
           {"lostEnds", identity.lost_ends},
           {"lacksMessages", identity.lacks_messages}};
  if (identity.is_replaced) out["isReplaced"] = true;
  for (const auto& [id, address] : identity.members)
    out["members"][std::to_string(id)] = address;
  if (const auto& role = identity.role; !identity.site.empty())
    out["site"] = {{"name", identity.site},
                   {"generation", role.generation},
                   {"isActive", role.is_active},
                   {"chosenAt", role.chosen_at},
                   {"handoverEpoch", role.handover.epoch},
                   {"handoverEnd", role.handover.log_end.value},
                   {"handoverInSync", role.handover.in_sync}};
  return text_of(out);
}

std::string store_identity::copy_id() const {
  return lost_ends == 0 ? id : id + copy_mark + std::to_string(lost_ends);
}

bool is_same_store(std::string_view copy_id, std::string_view other) {
  return copy_id.substr(0, copy_id.find(copy_mark)) == other.substr(0, other.find(copy_mark));
}

caf::expected<offsets_document> read_offsets_json(std::string_view text) {
  return read_document<offsets_document>("consumerOffset.json", [&] {
    auto source = parse_object(text);
    offsets_document document;
    document.version = take_version(source);
    auto table = take_object(source, "offsetTable");
    for (auto& [key, entry] : table.items())
      if (auto owner = parse_group_topic(key))
        document.offsets.emplace(std::move(*owner), offsets_of(key, entry));
    take(source, "logEpoch", document.log_epoch);
    auto created = take_object(source, "topicsCreated");
    for (auto& [topic, time] : created.items())
      document.topics_created.emplace(topic_name{topic}, integer_of(time, topic));
    auto popped = take_object(source, "popTable");
    for (auto& [group, queues] : popped.items())
      document.popped.emplace(group_name{group}, popped_of(group, queues));
    if (const auto id = source.value("logId", json{}); id.is_string())
      document.log_id = id.get<std::string>();
    source.erase("logId");
    const auto settings = take_object(source, "sharedSettings");
    for (const auto& [key, value] : settings.items())
      if (value.is_string()) document.shared_settings.emplace(key, value.get<std::string>());
    source.erase("groupTopicMap");
    document.others = source.dump();
    return document;
  });
}

std::string write_offsets_json(const offsets_document& document) {
  auto frame = restore(document.others);
  put_version(frame, document.version);
  if (document.log_epoch != 0) frame["logEpoch"] = document.log_epoch;
  if (!document.log_id.empty()) frame["logId"] = document.log_id;
  if (!document.shared_settings.empty()) frame["sharedSettings"] = document.shared_settings;
  for (const auto& [topic, time] : document.topics_created)
    frame["topicsCreated"][topic.value] = time;
  for (const auto& [group, queues] : document.popped)
    frame["popTable"][group.value] = popped_json(queues);
  // The table is written by hand: with 40,000 queues it is rewritten every 5 s.
  std::string out = "{\n";
  for (auto& [key, value] : frame.items())
    out +=
      '\t' + quoted(key) + ':' + value.dump(-1, ' ', false, json::error_handler_t::replace) + ",\n";
  out += "\t\"offsetTable\":{";
  const char* before_owner = "\n";
  for (const auto& [owner, offsets] : document.offsets) {
    out.append(before_owner).append("\t\t");
    out
      .append(quoted(with_replaced(owner.topic.value, '@', escaped_at) + '@'
                     + with_replaced(owner.group.value, '@', escaped_at)))
      .append(":{");
    const char* before_queue = "";
    for (const auto& [queue, offset] : offsets) {
      out.append(before_queue).append(1, '"').append(std::to_string(queue.value));
      out.append("\":").append(std::to_string(offset.value));
      before_queue = ",";
    }
    out += '}';
    before_owner = ",\n";
  }
  return out + "\n\t}\n}\n";
}

caf::expected<delays_document> read_delays_json(std::string_view text) {
  return read_document<delays_document>("delayOffset.json", [&] {
    auto source = parse_object(text);
    delays_document document;
    document.version = take_version(source);
    auto table = take_object(source, "offsetTable");
    for (auto& [level, offset] : table.items())
      document.offsets.emplace(static_cast<std::int32_t>(number_of(level)),
                               queue_offset{integer_of(offset, level)});
    return document;
  });
}

std::string write_delays_json(const delays_document& document) {
  json out;
  put_version(out, document.version);
  auto& table = out["offsetTable"] = json::object();
  for (const auto& [level, offset] : document.offsets)
    table[std::to_string(level)] = offset.value;
  return text_of(out);
}

caf::expected<groups_document> read_groups_json(std::string_view text) {
  return read_document<groups_document>("subscriptionGroup.json", [&] {
    auto source = parse_object(text);
    groups_document document;
    document.version = take_version(source);
    auto table = take_object(source, "subscriptionGroupTable");
    for (auto& [name, entry] : table.items())
      document.groups.emplace(group_name{name}, take_group(name, entry));
    source["subscriptionGroupTable"] = remaining(std::move(table));
    const auto deleted = take_object(source, "deletedGroupTable");
    for (const auto& one : deleted.items())
      document.groups.try_emplace({one.key()}, group_settings{.is_deleted = true});
    document.others = source.dump();
    return document;
  });
}

std::string write_groups_json(const groups_document& document) {
  auto out = restore(document.others);
  put_version(out, document.version);
  auto kept = std::move(out["subscriptionGroupTable"]);
  auto& table = out["subscriptionGroupTable"] = json::object();
  for (const auto& [name, group] : document.groups) {
    if (group.is_deleted) continue;
    auto entry =
      kept.is_object() && kept.contains(name.value) ? std::move(kept[name.value]) : json::object();
    put_group(entry, name, group);
    table[name.value] = std::move(entry);
  }
  for (const auto& [name, group] : document.groups)
    if (group.is_deleted) out["deletedGroupTable"][name.value] = json::object();
  return text_of(out);
}

caf::expected<topic_deletions> read_deletions_json(std::string_view text) {
  return read_document<topic_deletions>(
    "deletedTopics.json",
    [&] {
      auto source = parse_object(text);
      topic_deletions deletions;
      auto table = take_object(source, "deletedTopicTable");
      for (auto& [topic, log_end] : table.items())
        deletions.log_ends.emplace(topic, log_position{integer_of(log_end, topic)});
      return deletions;
    },
    "remove it; messages of deleted topics may come back then");
}

std::string write_deletions_json(const topic_deletions& deletions) {
  json out;
  auto& table = out["deletedTopicTable"] = json::object();
  for (const auto& [topic, log_end] : deletions.log_ends)
    table[topic] = log_end.value;
  return text_of(out);
}

} // namespace cafmq
