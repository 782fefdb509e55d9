#include "runtime/admin/changes/topic_values.hpp"

#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/topic_retention.hpp"

namespace cafmq {

namespace {

const char* at_limit_word(bool expires_oldest) { return expires_oldest ? "expire" : "refuse"; }

std::optional<std::int32_t> permission_of(const std::string& text) {
  if (text == "r" || text == "4") return permission::read;
  if (text == "w" || text == "2") return permission::write;
  if (text == "rw" || text == "wr" || text == "6") return permission::read_write;
  return std::nullopt;
}

std::optional<std::chrono::seconds> typed_retention(const std::string& text) {
  if (text == "default") return std::chrono::seconds{0};
  const auto time = parse_retention(text);
  return time && time->count() > 0 ? time : std::nullopt;
}

} // namespace

result<topic_alteration> parse_topic_settings(const typed_topic_settings& typed) {
  topic_alteration change{typed.read_queues ? typed.read_queues : typed.queues,
                          typed.write_queues ? typed.write_queues : typed.queues};
  if (typed.order) change.order = true;
  const char* problem = nullptr;
  const auto read = [&](const std::string& text, auto& value, auto parse, const char* otherwise) {
    if (text.empty()) return;
    value = parse(text);
    if (!value && problem == nullptr) problem = otherwise;
  };
  read(typed.permission, change.perm, permission_of, "perm is r, w, rw, or RocketMQ's 4, 2, 6");
  read(typed.retention, change.retention, typed_retention,
       "retention is a time such as 30m, 12h or 90d, of at most 10 years, or default");
  read(
    typed.size_limit, change.size_limit_bytes,
    [](const std::string& text) { return text == "none" ? 0 : parse_size_limit(text); },
    "size-limit is a size from 1K to 1024T, such as 500M or 10G, or none");
  read(
    typed.at_limit, change.expires_at_size_limit,
    [](const std::string& text) {
      return text == "expire" || text == "refuse" ? std::optional{text == "expire"} : std::nullopt;
    },
    "at-limit is refuse or expire");
  read(
    typed.deduplicate, change.deduplication_window,
    [](const std::string& text) {
      return text == "none" ? std::chrono::seconds{0} : parse_deduplication_window(text);
    },
    "deduplicate is a time from 1s to 72h with its unit, such as 10m or 1h, or none");
  read(
    typed.type, change.type, [](const std::string& text) { return parse_message_type(text); },
    "type is normal, fifo, delay, transaction, priority, lite, or mixed for all of them");
  if (problem != nullptr) return failure{errc::invalid_parameter, problem};
  return change;
}

std::string options_for(const topic_alteration& change) {
  topic_config config;
  change.apply_to(config);
  std::string text;
  const auto add = [&](bool is_named, const char* option, const std::string& value) {
    if (is_named) text.append(" --").append(option).append(" ").append(value);
  };
  const bool is_one_count = change.read_queues == change.write_queues;
  add(change.read_queues.has_value(), is_one_count ? "queues" : "read-queues",
      std::to_string(config.read_queues));
  add(change.write_queues && !is_one_count, "write-queues", std::to_string(config.write_queues));
  add(change.perm.has_value(), "perm", permission_text(config.perm));
  add(change.type.has_value(), "type",
      type_of(config) == message_type::any ? "mixed" : std::string{name_of(type_of(config))});
  add(change.retention.has_value(), "retention", retention_shown(config));
  const auto bytes = change.size_limit_bytes.value_or(0);
  add(change.size_limit_bytes.has_value(), "size-limit",
      bytes > 0 ? size_limit_text(bytes) : "none");
  add(change.expires_at_size_limit.has_value(), "at-limit",
      at_limit_word(change.expires_at_size_limit == true));
  add(change.deduplication_window.has_value(), "deduplicate", window_shown(config));
  return text + (change.order == true ? " --order" : "");
}

named_values values_of(const topic_config& config) {
  return {{"read queues", std::to_string(config.read_queues)},
          {"write queues", std::to_string(config.write_queues)},
          {"permission", permission_text(config.perm)},
          {"messages", taken_messages(config)},
          {"retention", retention_shown(config)},
          {"size limit", size_limit_shown(config)},
          {"deduplication", window_shown(config)},
          {"order", config.order ? "yes" : "no"},
          {"compacted", is_compacted(config) ? "yes" : "no"}};
}

std::string permission_text(std::int32_t perm) {
  std::string text;
  if ((perm & permission::read) != 0) text += 'r';
  if ((perm & permission::write) != 0) text += 'w';
  return text.empty() ? "-" : text;
}

std::string taken_messages(const topic_config& config) {
  const auto type = type_of(config);
  return type == message_type::any ? "all" : "only " + std::string{name_of(type)};
}

std::string retention_shown(const topic_config& config) {
  const auto own = retention_of(config);
  return own.count() > 0 ? retention_text(own) : "default";
}

std::string size_limit_shown(const topic_config& config) {
  const auto limit = size_limit_of(config);
  if (limit.bytes == 0) return "none";
  return size_limit_text(limit.bytes) + ", then " + at_limit_word(limit.expires_oldest);
}

std::string window_shown(const topic_config& config) {
  const auto window = deduplication_window_of(config);
  return window.count() > 0 ? deduplication_window_text(window) : "none";
}

void add_size_limit(json_line& line, const size_limit& limit) {
  line.number("sizeLimitBytes", limit.bytes);
  if (limit.bytes > 0) line.text("atLimit", at_limit_word(limit.expires_oldest));
}

json_line config_line(const broker_name& broker, const topic_config& config) {
  json_line line;
  line.text("brokerName", broker.value)
    .text("topic", config.topic.value)
    .number("readQueueNums", config.read_queues)
    .number("writeQueueNums", config.write_queues)
    .text("perm", permission_text(config.perm))
    .text("messageType", name_of(type_of(config)))
    .flag("order", config.order)
    .flag("compacted", is_compacted(config))
    .text("retention", retention_shown(config));
  add_size_limit(line, size_limit_of(config));
  line.number("deduplicationWindowSeconds", deduplication_window_of(config).count());
  return line;
}

} // namespace cafmq
