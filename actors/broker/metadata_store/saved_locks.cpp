#include "actors/broker/metadata_store/saved_locks.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "messages/codec/metadata_records.hpp"

namespace cafmq {

void add_saved_locks(offsets_document& document, const owners_by_group& owners) {
  metadata_change locking;
  for (const auto& [group, queues] : owners)
    if (std::ranges::any_of(queues.owners, &queue_owner::is_locked)) locking.emplace_back(queues);
  if (locking.empty()) return;
  auto others = nlohmann::json::parse(document.others, nullptr, false);
  if (!others.is_object()) others = nlohmann::json::object();
  others["lockTable"] = encode_metadata_change(locking);
  others["lockTableVersion"] = document.version.counter;
  document.others = others.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

owners_by_group take_saved_locks(std::string& others, const data_version& version) {
  auto parsed = nlohmann::json::parse(others, nullptr, false);
  if (!parsed.is_object() || !parsed.contains("lockTable")) return {};
  metadata_change entries;
  if (parsed["lockTable"].is_string() && parsed["lockTableVersion"] == version.counter)
    entries =
      decode_metadata_change(parsed["lockTable"].get<std::string>()).value_or(metadata_change{});
  parsed.erase("lockTable");
  parsed.erase("lockTableVersion");
  others = parsed.dump();
  owners_by_group result;
  for (auto& entry : entries)
    if (auto* saved = std::get_if<save_owners>(&entry)) result.emplace(saved->group, *saved);
  return result;
}

} // namespace cafmq
