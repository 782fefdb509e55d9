#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/subscription.hpp"

namespace cafmq {

/// Who of a group subscribes to what. All members are meant to subscribe alike. Where they do not,
/// a member gets queues with messages that only others want, and these messages are lost.
class subscription_sets {
public:
  /// What `client` subscribes to now. True when it is the first to subscribe to this while others
  /// subscribe to something else.
  bool set(const client_id& client, const std::vector<subscription>& wanted);
  void remove(const client_id& client);

  /// How many different ones there are.
  std::size_t size() const { return clients_.size(); }
  /// What `client` subscribes to, for people: "bills, orders (paid || shipped)".
  std::string of(const client_id& client) const;
  /// A sentence on how `client` and another member differ; empty while all are alike.
  std::string disagreement(const group_name& group, const client_id& client) const;

private:
  std::map<std::string, std::set<client_id>> clients_; ///< by what they subscribe to
};

} // namespace cafmq
