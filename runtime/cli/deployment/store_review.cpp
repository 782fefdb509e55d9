#include "runtime/cli/deployment/store_review.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "actors/controller/raft/raft_disk.hpp"
#include "actors/controller/reign_register.hpp"
#include "messages/errors.hpp"
#include "runtime/backup/record_check.hpp"
#include "runtime/cli/deployment/definition_review.hpp"
#include "runtime/storage/metadata_directory.hpp"
#include "runtime/storage/trial_directory.hpp"

namespace cafmq::program {

namespace {

/// Empty: it can be read.
std::string problem_of_log(const std::string& root, wall_time_ms now) {
  const auto snapshot = backup::take_snapshot(root, now);
  if (!snapshot) return sentence(snapshot.error());
  const backup::snapshot_file* last = nullptr;
  for (const auto& one : snapshot->files)
    if (one.path().starts_with("commitlog/") && one.used_bytes() > 0
        && (last == nullptr || one.path() > last->path()))
      last = &one;
  if (last == nullptr) return {};
  const auto corrupt = backup::find_corrupt_record(*last, true);
  if (!corrupt) return sentence(corrupt.error());
  return *corrupt ? last->path() + " has a corrupt record" : "";
}

caf::expected<metadata_tables> read_definitions(const std::string& root) {
  std::string unreadable;
  auto files = without_changes(files_in_directory(root + "/config"));
  files.set_aside = [&](const std::string& name) {
    unreadable += (unreadable.empty() ? "config/" : ", config/") + name;
  };
  auto loaded = load_metadata(files);
  if (!loaded) return loaded.error();
  if (!unreadable.empty()) return make_error(errc::io_error, unreadable + " cannot be parsed");
  return std::move(loaded->tables);
}

/// Opening a journal rewrites it.
std::string problem_of_journal(const std::string& root) {
  std::error_code unknown; // then opening it says why
  if (!std::filesystem::exists(root + "/journal", unknown) && !unknown) return {};
  trial_directory copy{root, {.checks_write_access = false}};
  raft_disk disk{copy};
  if (const auto opened = disk.open(); !opened) return sentence(opened.error());
  const auto& snapshot = disk.memory().image;
  return snapshot && !reign_register{}.restore(snapshot->table) ? "its snapshot is corrupt" : "";
}

} // namespace

std::vector<symptom> review_stores(const settings& node, wall_time_ms now) {
  std::vector<symptom> found;
  const auto report = [&](const std::string& path, const std::string& problem) {
    if (!problem.empty())
      found.push_back({symptom::weight::trouble, "cannot read " + path + ": " + problem,
                       "Run this as its owner. If it is corrupt, let another replica or controller "
                       "replace it: docs/operating.md"});
  };
  std::error_code unreadable; // the check of the disk reports that
  if (const auto& root = node.broker.store.store_path_root_dir;
      node.has("broker") && !root.empty()
      && std::filesystem::exists(root + "/commitlog", unreadable)) {
    report(root, problem_of_log(root, now));
    if (const auto stored = read_definitions(root))
      std::ranges::copy(review_definitions(*stored, node.broker.store), std::back_inserter(found));
    else
      report(root, sentence(stored.error()));
  }
  if (const auto& root = node.controller.controller_store_path;
      node.has("controller") && !root.empty())
    report(root + "/journal", problem_of_journal(root));
  return found;
}

} // namespace cafmq::program
