#include "actors/security/shared_rules.hpp"

#include <utility>

#include "messages/codec/digest.hpp"
#include "messages/remoting/native_request.hpp"

namespace cafmq::gateway {

void granted_leases::grant(std::shared_ptr<const access_list> rules, time_point now) {
  former_until_ = stale_until(rules);
  last_ = std::move(rules);
  last_until_ = now + rules_lease;
}

granted_leases::time_point
granted_leases::stale_until(const std::shared_ptr<const access_list>& current) const {
  return current == last_ ? former_until_ : last_until_;
}

access_rules share_rules(const get_access_rules& request, std::shared_ptr<const access_list> rules,
                         shared_rules& last) {
  if (last.rules != rules) {
    last.digest = sha256_hex(remoting::encode_native(*rules));
    last.rules = std::move(rules);
  }
  if (request.digest == last.digest) return {last.digest};
  return {last.digest, *last.rules};
}

shared_rules rules_in(const access_rules& response, const shared_rules& known) {
  if (!response.rules) return known;
  return {std::make_shared<const access_list>(*response.rules), response.digest};
}

} // namespace cafmq::gateway
