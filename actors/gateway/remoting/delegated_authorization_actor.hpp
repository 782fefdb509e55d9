#pragma once

#include <caf/scheduled_actor.hpp>
#include <functional>
#include <vector>

#include "actors/gateway/remoting/client_link.hpp"
#include "actors/support/audit_actor.hpp"
#include "messages/handles/broker.hpp"
#include "messages/remoting/command.hpp"
#include "messages/user_exchange.hpp"

namespace cafmq::gateway {

using on_permitted = std::function<void(const audit::origin&)>;

/// Name servers and controllers have no users, so the brokers that a change concerns decide. Where
/// none has users, only trusted peers may change something.
class delegated_authorization {
public:
  /// `topic` is as in `signature_check`.
  delegated_authorization(const remoting::command& request, const client_place& place,
                          const topic_name& topic);

  /// One of the two functions is called, in `self`. A refusal goes to the audit log.
  void ask(caf::scheduled_actor* self, const std::vector<broker_handle>& brokers,
           const on_permitted& go_on, const std::function<void(const caf::error&)>& refuse) const;

private:
  audit::origin claimed_;
  check_signature check_;
  bool is_trusted_;
};

} // namespace cafmq::gateway
