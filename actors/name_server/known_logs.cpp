#include "actors/name_server/known_logs.hpp"

#include <iomanip>
#include <sstream>

namespace cafmq {

std::optional<std::string> known_logs::rival_of(const register_broker& claimant) const {
  const auto known = brokers_.find(claimant.broker);
  if (claimant.broker_id != 0 || claimant.is_forced || known == brokers_.end()
      || known->second.master_log == claimant.log_id)
    return std::nullopt;
  for (const auto& [address, one] : known->second.replicas)
    if (address != claimant.address && one.log_id != claimant.log_id
        && !(one.is_restored && claimant.has_messages))
      return address;
  return std::nullopt;
}

void known_logs::add(const register_broker& registered, time_point now) {
  auto& known = brokers_[registered.broker];
  known.has_controllers |= !registered.is_forced;
  if (registered.has_messages)
    known.replicas.insert_or_assign(registered.address, replica{registered.log_id, now});
  else
    known.replicas.erase(registered.address);
  if (registered.broker_id == 0 && (registered.has_messages || registered.is_forced))
    known.master_log = registered.log_id;
}

void known_logs::forget(const broker_name& broker, const std::string& address) {
  if (const auto known = brokers_.find(broker); known != brokers_.end())
    known->second.replicas.erase(address);
}

void known_logs::expire(time_point now) {
  for (auto& [broker, known] : brokers_)
    std::erase_if(known.replicas,
                  [&](const auto& one) { return now - one.second.heard > timeout_; });
  std::erase_if(brokers_, [](const auto& one) { return one.second.replicas.empty(); });
}

std::string known_logs::text() const {
  std::ostringstream lines;
  for (const auto& [broker, known] : brokers_)
    for (const auto& [address, one] : known.replicas)
      if (known.has_controllers && known.master_log.value_or(one.log_id) == one.log_id)
        lines << std::quoted(broker.value) << ' ' << std::quoted(address) << ' '
              << std::quoted(one.log_id) << '\n';
  return lines.str();
}

void known_logs::restore(const std::string& saved, time_point now) {
  std::istringstream lines{saved};
  for (std::string broker, address, log_id;
       lines >> std::quoted(broker) >> std::quoted(address) >> std::quoted(log_id);) {
    auto& known = brokers_[{broker}];
    known.has_controllers = true;
    known.replicas.try_emplace(address, replica{log_id, now, true});
  }
}

} // namespace cafmq
