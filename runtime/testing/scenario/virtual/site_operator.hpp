#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "messages/sites.hpp"
#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// An operator who repeats `cafmq site promote` until it succeeds, while everything else goes on.
class site_operator {
public:
  /// `cluster` and `of` must outlive it.
  site_operator(simulation::simulated_cluster& cluster, const story& of)
      : cluster_(cluster), story_(of) {}

  /// It begins when the move before it is finished, and calls `ended` at its own end.
  void promote(bool is_standby_site, bool is_forced, std::function<void()> ended);

  /// What the move still waits for; empty: there is none under way.
  const std::string& awaited() const { return awaited_; }
  /// Those of the site that was promoted last.
  std::vector<std::string> name_servers() const;

private:
  void look(std::uint64_t move);
  void give_orders(const std::vector<site_listing>& listings);
  void ask(bool is_standby_site, const std::function<void(const site_listing&)>& then);

  simulation::simulated_cluster& cluster_;
  const story& story_;
  bool is_standby_site_ = false;
  bool is_forced_ = false;
  bool renews_choice_ = false; ///< replicas that are active already have yet to record the force
  std::uint64_t moves_ = 0;
  std::size_t looks_ = 0;
  int quiet_looks_ = 0;
  std::string awaited_;
  std::function<void()> ended_;
  std::deque<std::function<void()>> next_; ///< moves that wait for this one
  site_listing other_;                     ///< of the last look
};

} // namespace cafmq::scenario
