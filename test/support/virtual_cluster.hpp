#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/client/consumer/consumer_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/client_consuming.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"
#include "support/deterministic_system.hpp"
#include "support/faulty_directory.hpp"

namespace cafmq::test {

/// A message as a listener of a virtual consumer got it.
struct heard {
  std::string consumer;
  message_queue queue;
  std::int64_t offset = 0;
  std::string body;
  std::string tag;
  std::int32_t reconsume_times = 0;
  caf::actor_clock::time_point at{}; ///< virtual time
};

/// From when to when a listener was at work on a batch.
struct work_span {
  std::string consumer;
  message_queue queue;
  std::vector<std::int64_t> offsets;
  caf::actor_clock::time_point begin{};
  caf::actor_clock::time_point end = caf::actor_clock::time_point::max(); ///< max: it never ended
};

/// How the listener of a virtual consumer behaves; shared by the test and the listener's actor.
struct listener_script {
  /// Whether the message is consumed; without it each is.
  std::function<bool(const heard&)> consume;
  /// Batches are kept unanswered, as by a listener that never ends.
  bool hangs = false;
  /// The work on each message; `consume` is asked at the end of the batch. A listener has as many
  /// threads as it is given batches.
  std::chrono::milliseconds takes{0};
  /// Every batch that was begun, where messages take time.
  std::vector<work_span> work;
};

/// A simulated cluster for tests of consumers: links take no time, and what goes wrong in a test's
/// own requests fails the test.
class virtual_cluster {
public:
  explicit virtual_cluster(std::optional<std::uint64_t> seed = std::nullopt);
  ~virtual_cluster();
  virtual_cluster(const virtual_cluster&) = delete;
  virtual_cluster& operator=(const virtual_cluster&) = delete;

  /// Starts a broker, again from what its store holds.
  void start_broker(const std::string& name = "broker-a");
  /// The clean stop.
  void stop_broker(const std::string& name = "broker-a");
  /// As SIGKILL does: what was not written is lost, whoever was connected learns it.
  void kill_broker(const std::string& name);
  /// The same, and its disk keeps only what was synced. (Files of config/ are synced as they are
  /// replaced.)
  void power_cut(const std::string& name = "broker-a");
  void move_clock(const std::string& name, std::chrono::milliseconds by) {
    cluster_.move_clock(name, by);
  }
  /// The disk of a broker, to let it fail; also before the broker's first start.
  faulty_directory& disk(const std::string& broker = "broker-a");
  /// Null while it does not run.
  local_broker_handle broker(const std::string& name = "broker-a") const;
  /// On every broker that runs.
  void create_topic(const std::string& topic, std::int32_t queues = 4);
  void alter_topic(const std::string& topic, std::int32_t read, std::int32_t write);
  void remove_topic(const std::string& topic);

  /// Stores a message; returns its offset.
  std::int64_t send(const std::string& topic, std::int32_t queue, const std::string& body,
                    const std::string& tag = {}, const std::string& broker = "broker-a");
  /// Stores a message that comes later, on a delay level or as another property says. Its body is
  /// its unique key, too.
  void send_delayed(const std::string& topic, std::int32_t queue, const std::string& body,
                    const std::string& delay, std::string_view by = property::delay);
  /// Stores a half message, whose body is its unique key; returns where it waits.
  queue_offset send_half(const std::string& topic, std::int32_t queue, const std::string& body);
  caf::expected<send_receipt> try_send(const std::map<std::string_view, std::string>& properties,
                                       const std::string& topic, std::int32_t queue,
                                       const std::string& body, const std::string& broker,
                                       bool half = false);
  /// Why such a message is refused.
  errc refusal_of(const std::string& topic, const std::string& body, const std::string& delay,
                  std::string_view by);
  /// `count` messages, each with its number as body, in turns into `queues` queues.
  void send_many(const std::string& topic, int count, std::int32_t queues = 4);

  /// A consumer in a process of this name, which is made with it; several may live in one. The
  /// process `a/2` joins under the client id `a`, as a program does that returns.
  consumer_handle consume(const std::string& process, consumer_config config,
                          std::vector<subscription> subscriptions,
                          std::shared_ptr<listener_script> script = nullptr,
                          local_offset_handle offsets = {});
  /// Leaves as a program does.
  void close(const consumer_handle& consumer);
  /// Everything in it dies at once.
  void kill_process(const std::string& name);
  /// Only the listener of its first consumer dies.
  void kill_listener(const std::string& name);
  /// Nothing that it sends reaches a broker any more, and nobody is told.
  void silence(const std::string& name, bool silent = true);
  /// Only its requests for queue locks do not, renewals included.
  void lose_locks(const std::string& name, bool lost = true);

  group_description describe(const std::string& group, const std::string& broker = "broker-a");
  /// Client id by queue id, for one topic on one broker.
  std::map<std::int32_t, std::string> owners(const std::string& group,
                                             const std::string& broker = "broker-a");
  std::map<std::int32_t, std::int64_t> committed(const std::string& group,
                                                 const std::string& broker = "broker-a");

  /// Bodies heard by all listeners, or by one process.
  std::multiset<std::string> bodies(const std::string& process = {}) const;

private:
  simulation::simulated_cluster cluster_;

public:
  deterministic_system& system = cluster_.system;
  broker_config defaults; ///< for brokers started from now on
  std::vector<heard> log; ///< everything that was consumed, in order

private:
  struct client_process {
    std::vector<caf::actor> listeners;
    int members = 0;
  };

  client_process& process(const std::string& name);

  std::set<std::string> brokers_;
  std::map<std::string, client_process> processes_;
  std::set<simulation::process_number> without_locks_; ///< their requests for locks are lost
};

} // namespace cafmq::test
