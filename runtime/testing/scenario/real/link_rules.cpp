#include "runtime/testing/scenario/real/link_rules.hpp"

#include <cassert>

namespace cafmq::scenario {

void link_rules::apply(const step& what) {
  if (what.who.size() < 2) { // all links
    change(others_, what);
    for (auto& [ends, link] : known_)
      change(link, what);
    std::erase_if(known_, [&](const auto& link) { return link.second == others_; });
    return;
  }
  const auto change_one = [&](const std::string& from, const std::string& to) {
    const auto link = known_.try_emplace({from, to}, others_).first;
    change(link->second, what);
    if (link->second == others_) known_.erase(link);
  };
  change_one(what.who[0], what.who[1]);
  if (!what.one_way) change_one(what.who[1], what.who[0]);
}

link_state link_rules::between(const std::string& from, const std::string& to) const {
  const auto found = known_.find({from, to});
  return found == known_.end() ? others_ : found->second;
}

void link_rules::change(link_state& link, const step& what) const {
  switch (what.what) {
    case deed::cut: link.is_cut = true; break;
    case deed::heal: link = {}; break;
    case deed::delay: link.delay = what.by; break;
    case deed::lose: link.lost_percent = what.amount; break;
    default: assert(false && "a step that is not about links");
  }
}

} // namespace cafmq::scenario
