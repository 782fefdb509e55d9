#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/client/producer/producer_actor.hpp"
#include "actors/support/log.hpp"
#include "config/config_reader.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/promotion.hpp"
#include "runtime/testing/scenario/backend.hpp"
#include "runtime/testing/scenario/cluster/node_settings.hpp"
#include "runtime/testing/scenario/virtual/cluster_look.hpp"
#include "runtime/testing/scenario/virtual/duty_watch.hpp"
#include "runtime/testing/scenario/virtual/record_watch.hpp"
#include "runtime/testing/scenario/virtual/simulated_operator.hpp"
#include "runtime/testing/scenario/virtual/simulated_stores.hpp"
#include "runtime/testing/scenario/virtual/single_fault_rule.hpp"
#include "runtime/testing/scenario/virtual/topic_changes.hpp"
#include "runtime/testing/scenario/virtual/virtual_clients_actor.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// A program's own code, which a client runs in place of what its role says.
struct own_code {
  outbox_port outbox{};       ///< of a sender: where its sends are left
  consumer_config settings{}; ///< of a member
  /// Spawns what hears a member's messages: at each start, inside its process.
  std::function<listener_handle()> make_listener{};
};

/// Whether the end of a run skips time, because messages may wait too long to play it all.
bool needs_skips(const story& of);
bool has_consumed_since(const std::vector<event>& events, story_time since);

class virtual_test_clients;

/// See `make_virtual_backend`.
class virtual_backend : public backend {
public:
  explicit virtual_backend(std::uint64_t seed);
  ~virtual_backend() override;

  caf::error open(const story& of) override;
  caf::error add_topic(const topic_role& topic) override;
  test_clients& clients() override;
  story_time now() const override {
    return std::chrono::duration_cast<story_time>(cluster_.system.now() - begun_);
  }
  bool pass_until(story_time time, const std::function<bool()>& condition = {}) override;
  caf::error act(const step& what) override;
  void set_steps(std::vector<step> steps) override { scenario_.steps = std::move(steps); }
  bool is_running(const std::string& process) override { return cluster_.runs(process); }
  caf::error await_ready(const std::string& process) override {
    return is_running(process) ? caf::error{} : make_error(errc::io_error, not_started_);
  }
  std::string master_of(const std::string& broker) override;
  std::string describe() override;
  std::vector<event> take_events() override { return std::exchange(events_, {}); }
  std::uint64_t trace() const override { return cluster_.system.trace(); }
  caf::error repair() override;
  last_look settle(std::chrono::milliseconds limit) override;

  /// One more client, which runs `code`. It starts at once.
  caf::error add_client(const client_role& role, own_code code);
  /// Null when this client does not run, or sends nothing.
  producer_handle producer(const std::string& client) const { return clients_.at(client).producer; }
  simulation::simulated_cluster& cluster() { return cluster_; }
  std::vector<std::string> active_name_servers() const { return operator_.name_servers(); }
  /// Everything that it was opened with, and the clients that were added.
  const story& played() const { return scenario_; }
  /// What the groups and the running broadcasting members have yet to consume at a master.
  std::string unconsumed_at(const std::string& master, const settle_scope& scope = {});
  /// Adds to what happened; the time is filled in.
  void tell(event what);
  /// Where everything is logged while time passes.
  const std::shared_ptr<const log::sink>& log() const { return log_; }

private:
  struct waiting_step {
    step what;
    int index;
  };

  struct settling {
    story_time last_help;
    bool may_skip = false;
    int skips = 0;
    int restarts = 0;
  };

  /// What a client process runs.
  struct running_client {
    client_role role{};
    std::optional<own_code> own{};
    std::shared_ptr<sender_progress> sent = std::make_shared<sender_progress>();
    std::shared_ptr<std::vector<consumed_position>> kept_offsets =
      std::make_shared<std::vector<consumed_position>>();
    caf::actor sender{};
    producer_handle producer{};
    consumer_handle consumer{};
    caf::actor sdk{};     ///< in place of all the others
    caf::actor popping{}; ///< the program that uses `consumer`, where it pops
    std::chrono::milliseconds heartbeat = client_config{}.heartbeat_broker_interval;
    std::uint32_t lives = 0;
    std::string id{}; ///< its instance name if it has one, else its name in the story
  };

  caf::error add_nodes();
  caf::error add_clients();
  caf::error start_nodes();
  caf::error make_topics();
  caf::error configure_groups();
  caf::error create_lanes();
  caf::error set_first_offsets();
  caf::error change_groups(const step& what);
  void configure_everywhere(const update_group& change, const std::function<void()>& confirmed);
  void resume_groups();
  /// Lets time pass until there is no `problem` any more.
  caf::error await(const std::function<std::string()>& problem);
  caf::error start(const std::string& name);
  caf::error start_client(const std::string& name, running_client& client);
  producer_handle make_producer(const std::string& name, const running_client& client,
                                const producer_config& config);
  void start_sdk(const std::string& name, running_client& client);
  caf::error start_popping(const std::string& name, running_client& client,
                           const consumer_config& config);
  caf::error start_member(const std::string& name, running_client& client, consumer_config config);
  void stop(const std::string& name);
  bool admits(const step& what);
  caf::error carry_out(const step& what);
  caf::error change_process(const step& what, const std::string& name);
  void promote(const std::string& member, int index);
  void replay(const std::string& group);
  caf::error change_disk(const step& what, const std::string& broker);
  void change_links(const step& what);
  void damage(const std::string& broker);
  void watch_log(const std::string& broker);
  void reached(log_moment what, const std::string& broker);
  bool answers(const std::string& process) const {
    return cluster_.runs(process) && !cluster_.is_frozen(process);
  }
  bool is_quiet(std::string& problem);
  std::string unfinished_at(const std::string& broker);
  std::string unfinished_copies(const std::string& broker);
  bool is_left_to_operator(const std::string& slave);
  bool has_damaged_copies();
  std::string description_of_broker(const broker_role& broker);

  // An operator's steps, in virtual_operator.cpp.
  caf::expected<broker_config> config_of(const broker_role& broker) const;
  bool uses_controllers(const std::string& broker) const {
    return settings_.uses_controllers(broker);
  }
  caf::error operate(const step& what);
  caf::error operate_on(step& what, const std::string& name);
  caf::error reconfigure(const step& what, const std::string& broker);
  void skip(std::chrono::milliseconds time);
  void recall(const std::string& producer);
  void resend(const std::string& group);
  /// `chosen` learns which replica becomes the master, before the others give up their records.
  caf::error force_master(const std::string& broker,
                          const std::function<void(const std::string&)>& chosen);
  caf::error elect_by_hand(const std::string& broker);
  void elect_if_stuck(const std::string& broker, settling& so_far);
  bool accepts_loss(const std::string& broker, const caf::error& refusal);
  bool may_have_unrelated_logs() const;
  bool may_have_set_aside() const;
  bool resend_truncated(const std::string& replica);
  bool restart_outgrown_master(const std::string& broker);
  void note_commits(const std::string& broker);
  void help_to_settle(settling& so_far);
  void look_at_replicas(const std::string& broker, last_look& result);
  void audit_the_end(const std::string& master);

  // Changes of a running cluster, in virtual_live_changes.cpp.
  caf::error set_while_running(const std::string& broker, const std::vector<std::string>& settings);
  caf::error retain(const step& what);
  caf::error set_controllers(const std::vector<std::string>& controllers);

  // Mistakes with a tier, in virtual_tier.cpp.
  struct tier_mistakes;
  tier_mistakes& mistakes();
  caf::error make_tier_mistake(const step& what);
  caf::error run_copy(const std::string& broker, const std::string& name);
  void correct_tier_mistakes();
  void correct_retentions();
  bool read_corrupt_indexes();
  void look_at_tier(const std::string& broker, last_look& result);

  std::unique_ptr<virtual_test_clients> test_clients_; // outlives the actors that use it
  simulation::simulated_cluster cluster_;
  std::shared_ptr<tier_mistakes> tier_mistakes_;
  story scenario_;
  topic_changes topics_{cluster_, scenario_,
                        [this](const std::string& broker) { return master_of(broker); }};
  duty_watch roles_;
  random_source random_;
  std::shared_ptr<const log::sink> log_;
  std::map<std::string, running_client> clients_;
  std::vector<std::string> processes_; // all of the story
  std::vector<waiting_step> points_;
  /// Messages on the disks of brokers that are to be damaged before the next start.
  std::map<std::string, std::int64_t> damaged_;
  std::vector<event> events_;
  caf::actor_clock::time_point begun_{}; ///< moves on with the time that is skipped
  int step_ = -1;
  /// By the master that has not responded yet: what to tell if it exits first.
  std::multimap<std::string, event> open_resets_;
  std::string not_started_; ///< the last process that did not start, and why
  record_watch records_{cluster_, scenario_, [this] { return now(); }};
  simulated_stores store_files_{cluster_, scenario_};
  store_steps stores_{store_files_};
  single_fault_rule single_fault_{cluster_, scenario_};
  bool has_elected_by_hand_ = false;
  node_settings settings_;
  /// Last, because its interrupted commands still tell their results.
  simulated_operator operator_{cluster_, scenario_, settings_,
                               [this](event what) { tell(std::move(what)); }};
};

} // namespace cafmq::scenario
