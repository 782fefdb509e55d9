#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "messages/codec/record.hpp"
#include "runtime/client/client.hpp"
#include "runtime/client/result.hpp"

namespace cafmq {

struct reconciliation {
  std::int64_t sent = 0; ///< with those that the master already had
  std::int64_t recalled = 0;
  std::vector<std::string> restored{}; ///< "topic orders", "group billing"
  /// What is not repeated, and is left to the operator: a sentence each.
  std::vector<std::string> skipped{};

  struct refusal {
    std::int64_t count = 0;
    std::string reason{}; ///< of the first
  };
  /// By topic or group. The files are kept unless it is empty.
  std::map<std::string, refusal> refused{};

  broker_name master{};             ///< empty: nothing is set aside
  std::vector<std::string> paths{}; ///< of the files, in the store
};

/// Brings what a replica has set aside back to the master of `broker`, and then deletes the files.
/// It can be repeated, also from other replicas. An empty `broker` means the store's own. It goes
/// on after a refusal. Failures: io_error, and those of a master that is not available.
result<reconciliation> reconcile(const client& through, store_directory& store,
                                 const broker_name& broker,
                                 const std::function<void(const record_view&)>& on_sent);

/// What `reconcile` would do now; it changes nothing. A recall counts even if its timer has fired,
/// and the master may still refuse a message.
result<reconciliation>
preview_reconciliation(const client& through, store_directory& store, const broker_name& broker,
                       const std::function<void(const record_view&)>& on_sent);

} // namespace cafmq
