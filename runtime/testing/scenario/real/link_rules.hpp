#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// How a link is, in one direction.
struct link_state {
  bool is_cut = false;
  std::chrono::milliseconds delay{0};
  std::int64_t lost_percent = 0;

  bool operator==(const link_state&) const = default;
};

/// What the steps of a story have done to its links.
class link_rules {
public:
  /// Pre: `what` is a cut, a heal, a delay or a loss.
  void apply(const step& what);
  /// What `from` says to `to`.
  link_state between(const std::string& from, const std::string& to) const;
  /// Whether all links are alike.
  bool is_uniform() const { return known_.empty(); }

private:
  void change(link_state& link, const step& what) const;

  std::map<std::pair<std::string, std::string>, link_state> known_; // from, to
  link_state others_;
};

} // namespace cafmq::scenario
