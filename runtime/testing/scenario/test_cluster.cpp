#include "runtime/testing/scenario/test_cluster.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <stdexcept>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/testing/scenario/name_range.hpp"
#include "runtime/testing/scenario/real/real_ground.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/test_ground.hpp"
#include "runtime/testing/scenario/virtual/virtual_ground.hpp"

namespace cafmq {

namespace {

using scenario::deed;
using scenario::step;

constexpr std::int32_t nodes_max = 26; // they are named by letters

std::vector<std::string> lettered(const std::string& role, std::int32_t count) {
  std::vector<std::string> names;
  for (std::int32_t i = 0; i < count; ++i)
    names.push_back(role + "-" + static_cast<char>('a' + i));
  return names;
}

bool holds(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

step doing(deed what, std::vector<std::string> who) {
  step result;
  result.what = what;
  result.who = std::move(who);
  return result;
}

void check_count(const char* of, std::int32_t count) {
  if (count < 1 || count > nodes_max)
    throw std::invalid_argument("a test cluster has 1 to 26 " + std::string{of} + ", not "
                                + std::to_string(count));
}

scenario::story scenario_of(const test_cluster_config& config) {
  scenario::story nodes;
  nodes.name_servers = lettered("name-server", config.name_servers);
  nodes.controllers = config.replicas > 1 ? 3 : 0;
  const auto& given = config.broker_settings;
  for (const auto& name : lettered("broker", config.brokers)) {
    nodes.brokers.push_back({name, given});
    for (std::int32_t id = 2; id <= config.replicas; ++id)
      nodes.brokers.push_back({name + "-" + std::to_string(id), {}, name});
  }
  return nodes;
}

} // namespace

class test_cluster::inside {
public:
  explicit inside(test_cluster_config config) : config_(std::move(config)) {
    check_count("brokers", config_.brokers);
    check_count("name servers", config_.name_servers);
    check_count("replicas of a broker", config_.replicas);
    const auto nodes = scenario_of(config_);
    for (const auto& one : nodes.brokers)
      brokers_.push_back(one.name);
    processes_ = brokers_;
    processes_.insert(processes_.end(), nodes.name_servers.begin(), nodes.name_servers.end());
    std::ranges::move(controllers_of(nodes), std::back_inserter(processes_));
    ground_ = is_virtual() ? scenario::make_virtual_ground(config_.seed)
                           : scenario::make_real_ground(config_.program);
    expect(ground_->open(nodes));
  }

  scenario::test_ground& ground() { return *ground_; }
  bool is_virtual() const { return !config_.real_time; }

  void act(const step& what) { expect(ground_->act(what)); }

  /// Throws when something has not worked.
  void expect(const caf::error& problem) const {
    if (problem) fail(sentence(problem));
  }
  [[noreturn]] void fail(std::string problem) const {
    if (ground_->now() > scenario::story_time{0})
      problem += " (after " + scenario::seconds_text(ground_->now())
                 + (is_virtual() ? ", seed " + std::to_string(config_.seed) : "") + ")";
    throw std::runtime_error(problem);
  }

  void check_process(const std::string& name) const {
    if (name == scenario::test_sender)
      throw std::invalid_argument("the sender of the test always runs; only its links can fail");
    if (!holds(processes_, name)) refuse_name(name, processes_);
  }
  void check_broker(const std::string& name) const {
    if (!holds(brokers_, name)) refuse_name(name, brokers_);
  }
  void check_link(const std::string& one, const std::string& other) const {
    for (const auto& name : {one, other})
      if (name != scenario::test_sender) check_process(name);
    if (one == other)
      throw std::invalid_argument("a link needs two different ends, not twice " + one);
  }
  void check_virtual(const char* what) const {
    if (!is_virtual())
      throw std::invalid_argument(std::string{what}
                                  + " only works in virtual time: omit real_time");
  }

  void add_consumer(test_consumer who, push_consumer::listener listen) {
    if (who.name.empty() || who.name == scenario::test_sender || holds(processes_, who.name))
      throw std::invalid_argument("a consumer needs a unique name, not '" + who.name + "'");
    if (!listen) throw std::invalid_argument("consumer " + who.name + " needs a listener");
    if (who.settings.consumer_group == consumer_config{}.consumer_group)
      who.settings.consumer_group = who.name;
    if (!is_virtual() && who.takes.count() > 0) check_virtual("test_consumer::takes");
    expect(ground_->consume(who, std::move(listen)));
    processes_.push_back(who.name);
  }

  std::string master_of(const std::string& broker) {
    if (const auto names = lettered("broker", config_.brokers); !holds(names, broker))
      refuse_name(broker, names);
    const auto deadline = ground_->now() + std::chrono::minutes{1};
    while (ground_->now() < deadline) {
      if (auto master = ground_->master_of(broker); !master.empty()) return master;
      ground_->pass_until([] { return false; }, std::chrono::milliseconds{10});
    }
    fail(broker + " has no master");
  }

  std::string history() {
    auto news = ground_->take_events();
    events_.insert(events_.end(), std::make_move_iterator(news.begin()),
                   std::make_move_iterator(news.end()));
    std::string text;
    for (const auto& one : events_) {
      std::array<char, 32> time{};
      std::snprintf(time.data(), time.size(), "%11.6f s  ",
                    static_cast<double>(one.at.count()) / 1e6);
      text += time.data() + scenario::sentence(one) + "\n";
    }
    return text;
  }

private:
  [[noreturn]] static void refuse_name(const std::string& name,
                                       const std::vector<std::string>& known) {
    throw std::invalid_argument("there is no " + name + " in the test cluster, only "
                                + scenario::and_joined(known));
  }

  test_cluster_config config_;
  std::vector<std::string> brokers_;
  std::vector<std::string> processes_; // all but the sender
  std::vector<scenario::event> events_;
  std::unique_ptr<scenario::test_ground> ground_;
};

test_cluster::test_cluster(test_cluster_config config)
    : inside_(std::make_unique<inside>(std::move(config))) {}
test_cluster::~test_cluster() = default;
test_cluster::test_cluster(test_cluster&&) noexcept = default;
test_cluster& test_cluster::operator=(test_cluster&&) noexcept = default;

void test_cluster::create_topic(const std::string& name, std::int32_t queues) {
  inside_->expect(inside_->ground().create_topic(name, queues));
}

void test_cluster::consume(const std::string& name, const std::string& topic,
                           push_consumer::listener listen) {
  inside_->add_consumer({.name = name, .topic = topic}, std::move(listen));
}

void test_cluster::consume(const test_consumer& who, push_consumer::listener listen) {
  inside_->add_consumer(who, std::move(listen));
}

result<send_result> test_cluster::try_send(const message& m, std::string_view key) {
  return inside_->ground().send(m, std::string{key});
}

send_result test_cluster::send(const message& m, std::string_view key) {
  auto outcome = try_send(m, key);
  if (!outcome)
    inside_->fail("message " + scenario::body_text(m.body) + " to " + m.topic.value
                  + " is not acknowledged: " + outcome.message());
  return *std::move(outcome);
}

void test_cluster::send_async(const message& m, producer::send_callback callback) {
  inside_->ground().send_async(m, std::move(callback));
}

std::string test_cluster::master_of(const std::string& broker) {
  return inside_->master_of(broker);
}

// -- faults ---------------------------------------------------------------------------------------

void test_cluster::kill(const std::string& name) {
  inside_->check_process(name);
  inside_->act(doing(deed::kill, {name}));
}

void test_cluster::start(const std::string& name) {
  inside_->check_process(name);
  inside_->act(doing(deed::start, {name}));
}

void test_cluster::stop(const std::string& name) {
  inside_->check_process(name);
  inside_->act(doing(deed::stop, {name}));
}

void test_cluster::freeze(const std::string& name) {
  inside_->check_process(name);
  inside_->act(doing(deed::freeze, {name}));
}

void test_cluster::thaw(const std::string& name) {
  inside_->check_process(name);
  inside_->act(doing(deed::thaw, {name}));
}

void test_cluster::cut(const std::string& one, const std::string& other) {
  inside_->check_link(one, other);
  inside_->act(doing(deed::cut, {one, other}));
}

void test_cluster::delay(const std::string& one, const std::string& other,
                         std::chrono::milliseconds by) {
  inside_->check_link(one, other);
  auto what = doing(deed::delay, {one, other});
  what.by = by;
  inside_->act(what);
}

void test_cluster::lose(const std::string& one, const std::string& other, int percent) {
  inside_->check_link(one, other);
  auto what = doing(deed::lose, {one, other});
  what.amount = percent;
  inside_->act(what);
}

void test_cluster::heal(const std::string& one, const std::string& other) {
  inside_->check_link(one, other);
  inside_->act(doing(deed::heal, {one, other}));
}

void test_cluster::wipe_disk(const std::string& broker) {
  inside_->check_broker(broker);
  inside_->act(doing(deed::wipe_disk, {broker}));
}

void test_cluster::power_cut(const std::vector<std::string>& brokers) {
  inside_->check_virtual("power_cut");
  for (const auto& name : brokers)
    inside_->check_broker(name);
  inside_->act(doing(deed::power_cut, brokers));
}

void test_cluster::fill_disk(const std::string& broker) {
  inside_->check_virtual("fill_disk");
  inside_->check_broker(broker);
  inside_->act(doing(deed::fill_disk, {broker}));
}

void test_cluster::free_disk(const std::string& broker) {
  inside_->check_virtual("free_disk");
  inside_->check_broker(broker);
  inside_->act(doing(deed::free_disk, {broker}));
}

void test_cluster::slow_disk(const std::string& broker, std::chrono::milliseconds by) {
  inside_->check_virtual("slow_disk");
  inside_->check_broker(broker);
  auto what = doing(deed::slow_disk, {broker});
  what.by = by;
  inside_->act(what);
}

void test_cluster::move_clock(const std::string& name, std::chrono::milliseconds by) {
  inside_->check_virtual("move_clock");
  inside_->check_process(name);
  auto what = doing(deed::move_clock, {name});
  what.by = by;
  inside_->act(what);
}

// -- time -----------------------------------------------------------------------------------------

void test_cluster::pass(std::chrono::milliseconds time) {
  inside_->ground().pass_until([] { return false; }, time);
}

bool test_cluster::pass_until(const std::function<bool()>& condition,
                              std::chrono::milliseconds limit) {
  return inside_->ground().pass_until(condition, limit);
}

void test_cluster::settle(std::chrono::milliseconds limit) {
  const auto problem = inside_->ground().settle(limit);
  if (!problem.empty()) inside_->fail("the cluster does not settle: " + problem);
}

std::chrono::microseconds test_cluster::now() const { return inside_->ground().now(); }
std::string test_cluster::history() const { return inside_->history(); }
std::vector<std::string> test_cluster::name_servers() const {
  return inside_->ground().name_servers();
}

} // namespace cafmq

namespace cafmq::scenario {

std::string body_text(std::string_view body) {
  constexpr std::size_t shown = 40;
  const auto end = std::min(body.size(), shown);
  return "'" + std::string{body.substr(0, end)} + (end < body.size() ? "...'" : "'");
}

} // namespace cafmq::scenario
