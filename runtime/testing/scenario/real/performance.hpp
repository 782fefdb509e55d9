#pragma once

#include <caf/error.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/testing/scenario/real/live_cluster.hpp"
#include "runtime/testing/scenario/real/process_table.hpp"
#include "runtime/testing/scenario/real/topic_errands.hpp"

namespace cafmq::scenario {

/// A story that is played with real processes now; functions are as those of `stage`. Some throw
/// std::system_error, when the system refuses a process.
class performance {
public:
  performance(const story& of, story_folder where);

  caf::error open();
  story_time now() const;
  void pass_until(story_time time);
  /// Pre: no step that needs virtual time.
  caf::error act(const step& what);
  caf::error heal();
  last_look settle(std::chrono::milliseconds limit);
  std::string describe();
  std::vector<event> take_events();

private:
  using steady = std::chrono::steady_clock;
  /// What a member has now, and how far a broadcasting one is: by queue, its next offset.
  struct member_progress {
    std::set<message_place> queues{};
    std::map<message_place, std::int64_t> next{};
  };

  bool is_broker(const std::string& name) const;
  std::vector<std::string> groups() const;
  std::string start_all(const std::vector<std::string>& names);
  void start(const std::string& name);
  void connect();
  std::string make_topics(const std::vector<std::string>& brokers);
  void await_queues(const std::vector<std::string>& clients);
  bool has_shared_queues(const std::vector<std::string>& clients);
  caf::error harm_disk(const step& what);
  void note(const step& what, int index);
  int index_of(const step& what) const;
  void collect();
  void follow(const event& what);
  /// Why it is not quiet yet; empty: it is.
  std::string unquiet();
  std::string unfinished(const client_role& member);
  /// A node that was started again and has ended by itself; empty: none.
  std::string lost_node();

  story story_;
  story_folder where_;
  process_table processes_;
  std::unique_ptr<client> client_; // of this process
  std::unique_ptr<admin> admin_;
  std::unique_ptr<live_cluster> look_;
  std::unique_ptr<topic_errands> errands_;
  steady::time_point begin_ = steady::now();
  std::vector<event> events_; // on the monotonic clock
  std::map<std::string, member_progress> members_;
};

} // namespace cafmq::scenario
