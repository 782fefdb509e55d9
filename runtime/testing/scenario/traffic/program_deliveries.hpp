#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/testing/scenario/judge/observed_traffic.hpp"
#include "runtime/testing/scenario/traffic/call_timeline.hpp"

namespace cafmq::scenario {

/// What the programs' consumers have received and finished.
///
/// A client drops a pull's response that is late, or is for a queue that it has given up. So a
/// pulled message counts as received once the client pulls or commits beyond it. It is finished
/// when a commit passes it. A popped message is finished by its acknowledgement.
class program_deliveries {
public:
  /// The calls must outlive it.
  program_deliveries(const story& of, const std::vector<call_moment>& timeline, story_time end);

  /// Adds the consumers and their events. `name_of` returns "" for a message of nobody.
  void add_to(observed_traffic& observed, chronicle& run,
              const std::function<std::string(const wire_message&)>& name_of) const;
  /// The offset of a program's last pull from a queue; -1: there was none.
  std::int64_t position_of(const std::string& program, const std::string& group,
                           message_place queue) const;

private:
  struct consumer {
    observed_client client;
    story_time last_seen{0};
  };
  struct delivery {
    consumer* to;
    const client_call* call;
    const wire_message* message;
    story_time at;
    bool is_received = false;
    happening outcome = happening::begun; ///< until it is consumed or has failed
    story_time ended{0};
  };
  struct queue_state {
    const client_call* last_pull = nullptr;
    std::vector<delivery*> unconfirmed{}; ///< of that pull
    std::vector<delivery*> uncommitted{};
  };
  struct group_state {
    std::map<std::string, consumer*> consumers{}; ///< by topic, with the present subscription
    std::map<message_place, queue_state> queues{};
    std::map<std::tuple<std::string, std::int32_t, std::int64_t>, std::vector<delivery*>> popped{};
    bool is_broadcast = false;
  };
  struct program_state {
    std::map<std::string, group_state> groups{};
    const event* last_change = nullptr; ///< of its process
  };

  void take_request(const client_call& call, story_time at);
  void take_response(const client_call& call, story_time at);
  consumer& subscribe(const client_call& call, const subscription& wanted, story_time at);
  consumer& consumer_of(const client_call& call, const std::string& topic, story_time at);
  group_state& group_of(const client_call& call) {
    return programs_[call.program].groups[call.group];
  }
  queue_state& queue_of(const client_call& call);
  void advance(const client_call& call, story_time at);
  void skip_to(const client_call& located);
  void release(const client_call& call);
  delivery* popped_by(const client_call& call);
  void give_back(const client_call& call, story_time at);
  static void end_process(program_state& program);
  void find_former_consumers(story_time end);

  const story& scenario_;
  std::deque<consumer> consumers_;
  std::deque<delivery> deliveries_;
  std::map<std::string, program_state> programs_;
};

} // namespace cafmq::scenario
