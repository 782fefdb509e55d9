#pragma once

#include <caf/error.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/testing/scenario/real/applications.hpp"
#include "runtime/testing/scenario/real/live_cluster.hpp"
#include "runtime/testing/scenario/real/real_operator.hpp"
#include "runtime/testing/scenario/real/real_stores.hpp"
#include "runtime/testing/scenario/real/real_tier.hpp"

namespace cafmq::scenario {

/// A story that is played with real processes now; functions are as those of `stage`. Some throw
/// std::system_error, when the system refuses a process.
class performance {
public:
  performance(const story& of, const story_folder& where);
  /// The operator's thread must not wait for a frozen node.
  ~performance() { processes_.kill_all(); }

  caf::error open();
  story_time now() const;
  void pass_until(story_time time);
  /// For steps that need no virtual time.
  caf::error act(const step& what);
  caf::error heal();
  last_look settle(std::chrono::milliseconds limit);
  std::string master_of(const std::string& broker) { return cluster_.master_of(broker); }
  void set_steps(std::vector<step> steps) { story_.steps = std::move(steps); }
  std::vector<verdict> check_applications(chronicle& run) { return applications_.judge(run); }
  std::string describe();
  std::vector<event> take_events();

private:
  using steady = std::chrono::steady_clock;
  /// What a member has now, and how far a broadcasting one is: by queue, its next offset.
  struct member_progress {
    std::set<message_place> queues{};
    std::map<message_place, std::int64_t> next{};
  };

  std::vector<std::string> groups() const;
  /// Those of the site that serves, with their addresses.
  std::map<std::string, std::string> active_name_servers();
  void write_client(client_role client);
  void start(const std::string& name);
  std::string make_topics();
  bool has_shared_queues(const std::vector<std::string>& clients);
  void change_process(deed what, const std::string& name);
  void change_links(const step& what);
  void reconfigure(const step& what, const std::string& name);
  caf::error harm_disk(const step& what, int index);
  int index_of(const step& what) const;
  story_time since_begin(story_time monotonic) const;
  void collect();
  void follow(const event& what);
  /// Why not all messages are stored and due yet; empty: they are.
  std::string unstored();
  std::string pending();
  /// Why it is not quiet yet; empty: it is.
  std::string unquiet();
  std::string unfinished(const client_role& member);
  /// A node that was started again and has ended by itself; empty: none.
  std::string lost_node();

  story story_;
  real_cluster cluster_;
  process_table& processes_ = cluster_.processes();
  real_stores stores_{cluster_};
  real_tier tier_{cluster_};
  applications applications_{story_, cluster_};
  std::optional<live_cluster> look_;
  std::optional<real_operator> operator_;
  std::map<std::string, std::string> masters_; ///< by broker name, as far as events were taken
  steady::time_point begin_ = steady::now();
  std::vector<event> events_; // on the monotonic clock
  std::map<std::string, member_progress> members_;
};

} // namespace cafmq::scenario
