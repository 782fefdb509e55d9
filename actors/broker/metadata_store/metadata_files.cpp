#include "actors/broker/metadata_store/metadata_files.hpp"

#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// The document in `name` or else in its .bak; empty where there is none that can be read.
template <class Document>
caf::expected<Document> load_one(const metadata_files& files, const std::string& name,
                                 caf::expected<Document> (*parse)(std::string_view),
                                 loaded_metadata& result) {
  auto& remarks = result.remarks;
  const auto former_remarks = remarks.size();
  for (const auto& generation : {name, name + ".bak"}) {
    auto text = files.read(generation);
    if (!text) return text.error();
    if (!*text) continue;
    auto document = parse(**text);
    if (document) {
      result.found.insert(name);
      for (const auto which : checkpoint_files::all)
        if (name == name_of(which)) result.checkpoints.note_stored(which, **text);
      if (generation != name) result.only_as_backup.emplace(name, **text);
      if (generation != name && remarks.size() == former_remarks)
        remarks.push_back("config/" + name + " is missing, and is restored from " + generation);
      return document;
    }
    remarks.push_back("config/" + generation + " is set aside: " + sentence(document.error()));
    files.set_aside(generation);
  }
  return Document{};
}

} // namespace

caf::expected<loaded_metadata> load_metadata(const metadata_files& files) {
  loaded_metadata result;
  auto topics = load_one(files, topics_file, read_topics_json, result);
  if (!topics) return topics.error();
  auto offsets = load_one(files, offsets_file, read_offsets_json, result);
  if (!offsets) return offsets.error();
  auto groups = load_one(files, groups_file, read_groups_json, result);
  if (!groups) return groups.error();
  auto delays = load_one(files, delays_file, read_delays_json, result);
  if (!delays) return delays.error();
  auto identity = load_one(files, identity_file, read_identity_json, result);
  if (!identity) return identity.error();
  result.identity = std::move(*identity);
  result.tables = {std::move(*topics), std::move(*offsets), std::move(*groups)};
  result.tables.take_delays(*delays);
  return result;
}

void write_identity(const metadata_files& files, const store_identity& identity) {
  if (auto written = files.replace(identity_file, write_identity_json(identity)); !written)
    log::warn("identity-not-saved", "config/", identity_file,
              " was not saved: ", sentence(written.error()));
}

void note_machine_run(const metadata_files& files, store_identity& identity,
                      const std::string& machine_run, store_past past) {
  const bool is_same_run = identity.machine_run == machine_run;
  const bool may_lack_end =
    past.has_crashed && (past.has_lost_bytes || (!is_same_run && !past.syncs_each_message));
  if (is_same_run && !may_lack_end && !past.is_restored) return;
  identity.is_replaced |= past.is_restored;
  identity.machine_run = machine_run;
  if (may_lack_end) ++identity.lost_ends;
  identity.lacks_messages |= may_lack_end || past.is_restored;
  write_identity(files, identity);
}

} // namespace cafmq
