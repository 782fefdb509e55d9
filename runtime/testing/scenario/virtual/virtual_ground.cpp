#include "runtime/testing/scenario/virtual/virtual_ground.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "actors/client/producer/message_encoder.hpp"
#include "actors/support/log_redirection.hpp"
#include "runtime/testing/scenario/virtual/cluster_look.hpp"
#include "runtime/testing/scenario/virtual/own_member.hpp"
#include "runtime/testing/scenario/virtual/virtual_performance.hpp"

namespace cafmq::scenario {

namespace {

/// A send always has an outcome long before.
constexpr std::chrono::hours outcome_limit{1};
constexpr std::chrono::minutes stop_limit{1};

class virtual_ground final : public test_ground {
public:
  explicit virtual_ground(std::uint64_t seed) : played_(seed) {
    played_.cluster().system.idle = [this] { return go_on(); };
  }
  ~virtual_ground() override {
    played_.cluster().system.idle = nullptr;
    for (auto& [name, member] : members_)
      member->end();
  }

  caf::error open(const story& nodes) override;
  caf::error act(const step& what) override;
  caf::error create_topic(const std::string& name, std::int32_t queues) override;
  caf::error consume(const test_consumer& who, push_consumer::listener listen) override;
  result<send_result> send(const message& m, const std::string& key) override;
  void send_async(const message& m, producer::send_callback callback) override {
    leave(m, {}, std::move(callback));
  }

  std::string master_of(const std::string& broker) override {
    const log::redirection logging{played_.log()};
    return played_.master_of(broker);
  }
  story_time now() const override { return played_.now() - begun_; }
  bool pass_until(const std::function<bool()>& condition, story_time limit) override {
    const log::redirection logging{played_.log()};
    return played_.cluster().system.advance_until(condition, limit);
  }
  std::string settle(story_time limit) override;
  std::vector<event> take_events() override {
    auto events = played_.take_events();
    for (auto& one : events)
      one.at -= std::min(one.at, begun_);
    return events;
  }
  std::vector<std::string> name_servers() const override { return {}; }

private:
  bool go_on();
  void leave(const message& m, const std::string& key, producer::send_callback callback);
  void ended(const std::string& message, const send_outcome& how,
             const producer::send_callback& callback);
  std::string unfinished();

  // What the actors of the cluster use until their end comes first.
  std::vector<outgoing_run> outbox_;
  std::deque<std::function<void()>> outcomes_; // callbacks that are due
  std::int64_t open_sends_ = 0;
  std::map<std::string, std::unique_ptr<own_member>> members_;
  std::optional<message_encoder> encoder_;
  story_time begun_{0};
  virtual_performance played_;
};

caf::error virtual_ground::open(const story& nodes) {
  if (auto problem = played_.open(nodes)) return problem;
  if (!played_.not_started().empty())
    return make_error(errc::config_invalid, played_.not_started());
  own_code sends;
  sends.outbox.take = [this] { return std::exchange(outbox_, {}); };
  if (auto problem = played_.add_client({test_sender, {}, sender_role{}}, std::move(sends)))
    return problem;
  constexpr std::uint32_t loopback_address = 0x7F000001;
  producer_config config;
  config.producer_group = test_sender;
  encoder_.emplace(config, loopback_address, unique_key_source{loopback_address, 0, 0, 0});
  begun_ = played_.now();
  return {};
}

caf::error virtual_ground::act(const step& what) {
  if (what.what == deed::wipe_disk && played_.cluster().runs(what.who.front()))
    return make_error(errc::invalid_parameter,
                      what.who.front() + " is running; kill it before its disk is wiped");
  if (auto problem = played_.act(what)) return problem;
  for (const auto& name : what.who) {
    if (what.what == deed::start && !played_.cluster().runs(name))
      return make_error(errc::io_error, played_.not_started());
    const auto has_ended = [&] { return !played_.cluster().runs(name); };
    if (what.what == deed::stop && !pass_until(has_ended, stop_limit))
      return make_error(errc::request_timeout, name + " has not stopped within a minute");
  }
  return {};
}

caf::error virtual_ground::create_topic(const std::string& name, std::int32_t queues) {
  const log::redirection logging{played_.log()};
  for (const auto& broker : broker_names(played_.played()))
    if (!played_.master_of(broker).empty())
      if (auto problem = played_.topics().put(name, queues, broker, topic_changes::reach::cluster))
        return problem;
  constexpr std::chrono::milliseconds until_name_servers_know{10};
  played_.cluster().system.advance(until_name_servers_know);
  return {};
}

caf::error virtual_ground::consume(const test_consumer& who, push_consumer::listener listen) {
  auto& member = members_[who.name];
  member = std::make_unique<own_member>(played_, who, std::move(listen));
  return played_.add_client(member->role(), member->code());
}

/// What the test's own functions have to do now, one after the other.
bool virtual_ground::go_on() {
  if (!outcomes_.empty()) {
    const auto call = std::move(outcomes_.front());
    outcomes_.pop_front();
    call();
    return true;
  }
  return std::any_of(members_.begin(), members_.end(),
                     [](const auto& one) { return one.second->go_on(); });
}

result<send_result> virtual_ground::send(const message& m, const std::string& key) {
  const auto outcome = std::make_shared<std::optional<result<send_result>>>();
  leave(m, key, [=](result<send_result> how) { outcome->emplace(std::move(how)); });
  pass_until([=] { return outcome->has_value(); }, outcome_limit);
  return outcome->value_or(failure{errc::outcome_unknown, "the producer got no response"});
}

/// As a producer does it: the message is encoded here, and waits for the producer's actor.
void virtual_ground::leave(const message& m, const std::string& key,
                           producer::send_callback callback) {
  const auto name = body_text(m.body);
  played_.tell({{}, happening::sent, test_sender, name, {m.topic.value}});
  ++open_sends_;
  auto run = encoder_->encode(m, played_.cluster().clock(test_sender)());
  if (!run) return ended(name, send_outcome{run.error()}, callback);
  auto& send = run->sends.front();
  if (!key.empty()) send.choice = std::make_unique<queue_choice>(queue_choice{.key = key});
  send.done = [this, name, callback](const send_outcome& how) { ended(name, how, callback); };
  outbox_.push_back(std::move(*run));
  caf::anon_send(played_.producer(test_sender), drain_outbox{});
}

void virtual_ground::ended(const std::string& message, const send_outcome& how,
                           const producer::send_callback& callback) {
  --open_sends_;
  event told{{}, happening::acknowledged, test_sender, message};
  result<send_result> outcome = failure{};
  if (how.stored()) {
    const auto stored = how.single();
    const auto& queue = stored.queue();
    told.place = {queue.topic.value, queue.broker.value, queue.id.value, stored.queue_offset()};
    outcome = stored;
  } else {
    const auto code = code_of(how.failure());
    told.what = code == errc::outcome_unknown ? happening::in_doubt : happening::refused;
    told.text = sentence(how.failure());
    outcome = failure{code, told.text};
  }
  played_.tell(std::move(told));
  if (callback)
    outcomes_.push_back([callback, outcome = std::move(outcome)] { callback(outcome); });
}

std::string virtual_ground::unfinished() {
  if (open_sends_ > 0) return std::to_string(open_sends_) + " sends have no outcome yet";
  auto& cluster = played_.cluster();
  for (const auto& broker : broker_names(played_.played())) {
    const auto replicas = members_of(played_.played(), broker);
    if (std::ranges::none_of(replicas, [&](const auto* one) { return cluster.runs(one->name); }))
      continue;
    const auto master = replicas.size() == 1 ? broker : played_.master_of(broker);
    if (master.empty()) return broker + " has no master";
    if (cluster.is_frozen(master)) return master + " is frozen";
    if (auto problem =
          unfinished_group(cluster.system, cluster.broker(master), broker, played_.played());
        !problem.empty())
      return problem;
  }
  return {};
}

std::string virtual_ground::settle(story_time limit) {
  const log::redirection logging{played_.log()};
  constexpr std::chrono::milliseconds longest_wait{1'000};
  std::chrono::milliseconds wait{10};
  const auto deadline = now() + limit;
  auto problem = unfinished();
  while (!problem.empty() && now() < deadline) {
    played_.cluster().system.advance(wait);
    wait = std::min(2 * wait, longest_wait);
    problem = unfinished();
  }
  return problem;
}

} // namespace

std::unique_ptr<test_ground> make_virtual_ground(std::uint64_t seed) {
  return std::make_unique<virtual_ground>(seed);
}

} // namespace cafmq::scenario
