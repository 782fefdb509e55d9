#include <algorithm>

#include "config/rocketmq/java_properties.hpp"
#include "config/rocketmq/key_rules.hpp"
#include "config/rocketmq/refusals.hpp"

namespace cafmq::rocketmq {

namespace {

bool holds_store(const context& around, const std::string& root) {
  return !around.list_folder(root + "/commitlog").empty()
         || !around.list_folder(root + "/consumequeue").empty()
         || around.read_file(root + "/config/topics.json").has_value();
}

bool is_own_store(const context& around, const std::string& root) {
  return around.read_file(root + "/config/storeIdentity.json").has_value();
}

/// Earlier releases used ./store by default, and read the bytes of a path as UTF-8. A store that
/// they made there stays in use.
std::string choose_root(apache_file& file) {
  const std::string key = "storePathRootDir";
  const auto& around = file.around;
  auto given = file.text(key);
  if (file.is_override(key)) return given;
  if (file.has(key) && given.empty()) file.refuse(key, "is empty; name a directory");
  if (!file.has(key) && file.home().empty()) return "store";
  auto apaches = file.has(key) ? given : file.home() + "/store";
  auto former = file.has(key) ? as_latin1(given) : "store";
  if (around.real_path(former) == around.real_path(apaches) || !holds_store(around, former))
    return apaches;
  if (holds_store(around, apaches) || !is_own_store(around, former)) {
    file.refuse(key, "Apache would use " + apaches + ", but " + around.real_path(former)
                       + (holds_store(around, apaches) ? " holds a store, too" : " holds a store")
                       + "; choose with --set storePathRootDir=DIR");
    return apaches;
  }
  file.note(key, "the existing store in " + around.real_path(former) + " is kept; Apache would use "
                   + apaches);
  return former;
}

/// The directory that commitlog/ must link to; empty: none.
std::string place_commit_log(apache_file& file, const store_place& store) {
  const std::string key = "storePathCommitLog";
  const auto& around = file.around;
  auto paths = split_list(file.text(key), ',');
  if (const auto old = split_list(file.text("readOnlyCommitLogStorePaths"), ','); !old.empty())
    file.refuse("readOnlyCommitLogStorePaths", one_log_directory);
  if (paths.size() > 1) file.refuse(key, one_log_directory);
  if (paths.size() != 1) return {};
  if (store.root.empty()) file.refuse(key, "needs a storePathRootDir");
  const auto inside = store.root + "/commitlog";
  if (around.real_path(paths[0]) == around.real_path(inside)) return {};
  if (around.list_folder(inside).empty()) return around.real_path(paths[0]);
  if (store.is_ours && around.list_folder(paths[0]).empty()
      && around.real_path(inside) == around.real_path(store.root) + "/commitlog")
    file.note(key, "the existing commit log in " + inside + " is kept. To use " + paths[0]
                     + ", stop the broker and move the files there");
  else
    file.refuse(key, "is " + paths[0] + ", but " + inside
                       + " holds a commit log; move the one that is not in use away");
  return {};
}

void refuse_other_formats(apache_file& file) {
  const auto refuse = [&](const char* key, const std::string& what) {
    file.refuse(key, what + "; " + drain_instead);
  };
  if (file.flag("enableDLegerCommitLog"))
    refuse("enableDLegerCommitLog", "DLedger's commit log is not supported, and controllers give "
                                    "automatic failover here");
  if (lower_case(file.text("storeType")).find("rocksdb") != std::string::npos)
    refuse("storeType", "queues and metadata in RocksDB are not supported");
  if (lower_case(file.text("configManagerVersion")) == "v2")
    refuse("configManagerVersion", "metadata in RocksDB is not supported");
  for (const char* key : {"rocksdbCQDoubleWriteEnable", "popConsumerKVServiceEnable",
                          "timerRocksDBEnable", "transRocksDBEnable"})
    if (file.flag(key)) refuse(key, "state in RocksDB is not supported");
  if (file.flag("duplicationEnable"))
    file.refuse("duplicationEnable", "replication outside the broker is not supported; remove the "
                                     "key, and use slaves");
}

/// With enableLmq, Apache keeps the offsets of all groups in another file.
void set_light_queues(apache_file& file, const store_place& store) {
  for (const std::string key : {"enableLmq", "enableMultiDispatch"})
    if (file.flag(key)) file.set("store." + key, "true");
  if (file.flag("enableLmq") && !store.is_ours
      && file.around.read_file(store.root + "/config/lmqConsumerOffset.json"))
    file.refuse("enableLmq",
                std::string{"the offsets in Apache's lmqConsumerOffset.json are not imported; "}
                  + drain_instead);
}

/// Apache limits each ratio, and a higher stage includes the lower ones. So lowering the earlier
/// stages to the later ones changes nothing.
void set_disk_ratios(apache_file& file) {
  struct stage {
    const char* key;
    std::int64_t usual, min, max;
  };
  std::int64_t later = 100;
  for (const auto& [key, usual, min, max] : {stage{"diskSpaceWarningLevelRatio", 90, 35, 90},
                                             stage{"diskSpaceCleanForciblyRatio", 85, 30, 85},
                                             stage{"diskMaxUsedSpaceRatio", 75, 10, 95}}) {
    const auto given = file.number(key, usual);
    const auto limited = file.is_override(key) ? given : std::clamp(given, min, max);
    if (limited != given)
      file.note(key, "is " + std::to_string(given) + ", which Apache takes as "
                       + std::to_string(limited)
                       + "; so does CafMQ, unless it is given with --set");
    later = std::min(later, limited);
    file.set(std::string{"store."} + key, std::to_string(later));
  }
}

} // namespace

store_place translate_store(apache_file& file) {
  store_place store{choose_root(file)};
  store.is_ours = !store.root.empty() && is_own_store(file.around, store.root);
  file.set("store.storePathRootDir", store.root);
  store.setup.commit_log_directory = place_commit_log(file, store);
  refuse_other_formats(file);
  set_light_queues(file, store);
  set_disk_ratios(file);
  if (!file.text("deleteWhen").empty())
    file.set("store.deleteWhen", joined(split_list(file.text("deleteWhen"), ';'), ";"));
  constexpr std::int64_t unit_bytes = 20; // Apache rounds a queue file up to whole entries
  const auto queue_bytes = file.number("mappedFileSizeConsumeQueue", 6'000'000);
  if (queue_bytes > 0 && queue_bytes % unit_bytes != 0)
    file.set("store.mappedFileSizeConsumeQueue",
             std::to_string(queue_bytes / unit_bytes * unit_bytes + unit_bytes));
  return store;
}

} // namespace cafmq::rocketmq
