#include "runtime/testing/scenario/virtual/duty_watch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace cafmq::scenario {

std::optional<event> duty_watch::registered(const std::string& process, const register_broker& as) {
  const duty now{as.is_acting        ? happening::stands_in
                 : as.broker_id == 0 ? happening::leads
                                     : happening::follows,
                 as.broker.value, as.epoch};
  auto& before = duties_[process];
  if (before == now) return std::nullopt;
  const bool is_news =
    before.is != now.is || before.broker != now.broker || now.is == happening::leads;
  before = now;
  if (now.is == happening::leads)
    if (auto& newest = offices_[now.broker]; now.epoch >= newest.epoch)
      newest = {process, now.epoch};
  if (!is_news) return std::nullopt;
  event told{{}, now.is, process};
  told.place.broker = now.broker;
  return told;
}

void duty_watch::told(const std::string& process, const reign& now) {
  if (!now.address.starts_with(process + ":")) return;
  auto& newest = reigns_[process];
  newest = std::max(newest, now.epoch);
}

std::optional<event> duty_watch::acknowledged(const std::string& process, const std::string& to,
                                              const send_receipt& receipt) {
  const std::pair place{receipt.first_position, receipt.first_offset};
  if (duties_.contains(to)) received_[to].insert(place);
  const auto own = duties_.find(process);
  if (own == duties_.end() || received_[process].extract(place)) return std::nullopt;
  receipts_[own->second.broker][receipt.first_position.value] = process;
  // Controllers can elect an in-sync slave during the master's lease. It confirms nothing after
  // that, and these statuses say so: the second one if the slaves have left the master's count by
  // then.
  if (receipt.status == send_status::flush_slave_timeout
      || (receipt.status == send_status::slave_not_available && reigns_[process] > 0))
    return std::nullopt;
  const auto newest = offices_.find(own->second.broker);
  const auto reign = std::max(own->second.epoch, reigns_[process]);
  if (newest == offices_.end() || newest->second.master == process || newest->second.epoch <= reign)
    return std::nullopt;
  // The new master has it: the former one has heard late how far it was copied.
  const auto copied = copied_.find(newest->second.master);
  if (copied != copied_.end() && copied->second > receipt.first_position.value) return std::nullopt;
  event told{{}, happening::overstepped, process};
  told.place.broker = own->second.broker;
  told.text = newest->second.master;
  return told;
}

std::optional<event> duty_watch::copies(const std::string& process, const copy_log& next) {
  auto& known = copied_.try_emplace(process, 0).first->second;
  if (std::exchange(known, next.from.value) >= next.from.value) return std::nullopt;
  event told{{}, happening::copied, process};
  told.position = next.from.value;
  return told;
}

std::string duty_watch::acknowledged_by(const std::string& broker, std::int64_t position) const {
  const auto known = receipts_.find(broker);
  if (known == receipts_.end()) return {};
  const auto behind = known->second.upper_bound(position);
  return behind == known->second.begin() ? std::string{} : std::prev(behind)->second;
}

} // namespace cafmq::scenario
