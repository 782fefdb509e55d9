#pragma once

#include <caf/error.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "runtime/testing/scenario/backend.hpp"
#include "runtime/testing/scenario/real/applications.hpp"
#include "runtime/testing/scenario/real/live_cluster.hpp"
#include "runtime/testing/scenario/real/real_operator.hpp"
#include "runtime/testing/scenario/real/real_stores.hpp"
#include "runtime/testing/scenario/real/real_test_clients.hpp"
#include "runtime/testing/scenario/real/real_tier.hpp"
#include "runtime/testing/scenario/real/work_folder.hpp"

namespace cafmq::scenario {

/// See `make_real_backend`. Pre, for all other functions: `open` has succeeded.
class real_backend final : public backend {
public:
  explicit real_backend(const real_backend_options& options);
  ~real_backend() override;

  caf::error open(const story& of) override;
  caf::error add_topic(const topic_role& topic) override;
  test_clients& clients() override;
  story_time now() const override;
  bool pass_until(story_time time, const std::function<bool()>& condition = {}) override;
  caf::error act(const step& what) override;
  void set_steps(std::vector<step> steps) override { scenario_.steps = std::move(steps); }
  bool is_running(const std::string& process) override;
  caf::error await_ready(const std::string& process) override;
  std::string master_of(const std::string& broker) override { return cluster_->master_of(broker); }
  std::string describe() override;
  std::vector<event> take_events() override;
  caf::error run_checks(std::chrono::milliseconds limit) override;
  caf::error repair() override;
  last_look settle(std::chrono::milliseconds limit) override;
  std::vector<verdict> check_applications(chronicle& run) override {
    if (auto* traffic = cluster_->traffic())
      traffic->add_to(run, begin_, cluster_->operator_client());
    return applications_->judge(run);
  }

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
  bool has_shared_queues(const std::set<std::string>& clients);
  void change_process(deed what, const std::string& name);
  void change_links(const step& what);
  void reconfigure(const step& what, const std::string& name);
  caf::error harm_disk(const step& what, int index);
  story_time since_begin(story_time monotonic) const;
  void collect();
  void follow(const event& what);
  /// Why not all messages are stored and due yet; empty: they are.
  std::string unstored();
  /// Likewise, as far as the senders and the operator's steps are concerned.
  std::string unsent();
  std::string pending(const live_cluster& look);
  /// Why it is not quiet yet; empty: it is.
  std::string unquiet();
  std::string unfinished(const client_role& member);
  /// A node that was started again and has ended by itself; empty: none.
  std::string failed_node();

  work_folder folder_; // outlives the processes
  story_folder where_;
  story scenario_;
  std::optional<real_cluster> cluster_;
  process_table* processes_ = nullptr; ///< of `cluster_`
  std::optional<real_stores> stores_;
  std::optional<real_tier> tier_;
  std::optional<applications> applications_;
  std::optional<live_cluster> look_;
  std::optional<real_operator> operator_;
  std::optional<real_test_clients> test_clients_;
  std::map<std::string, std::string> masters_; ///< by broker name, as far as events were taken
  steady::time_point begin_ = steady::now();
  std::vector<event> events_; // on the monotonic clock
  std::map<std::string, member_progress> members_;
};

} // namespace cafmq::scenario
