#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "actors/gateway/grpc/wire_values.hpp"
#include "messages/lite.hpp"

namespace cafmq::gateway::grpc {

verdict check_lite_topic(const std::string& name);

/// Without the client and the revisions.
verdict read_lite_sync(const pb::SyncLiteSubscriptionRequest& request, sync_lite_topics& result);

/// The proxy's copy of a member's lite topics, from which a broker gets them again after a failover
/// or restart. It may lack some until the client has stated its whole set on this connection.
class lite_topic_set {
public:
  /// What a change has done.
  struct difference {
    std::vector<std::string> added;
    std::vector<std::string> removed;
    bool has_completed = false;
  };

  /// Also fills in the revisions of `change`.
  difference apply(sync_lite_topics& change);
  /// A broker has refused the change.
  void revert(const difference& done);
  /// False: it was not in the set.
  bool erase(const std::string& name);

  /// The whole set, for the sender of `pop`.
  sync_lite_topics restate(const pop_messages& pop) const;
  /// A digest, so that the revisions of two proxies differ when their sets do.
  std::uint64_t revision() const { return revision_; }
  std::size_t size() const { return names_.size(); }

private:
  bool insert(const std::string& name);

  std::set<std::string> names_;
  std::uint64_t revision_ = 0;
  bool is_complete_ = false;
};

} // namespace cafmq::gateway::grpc
