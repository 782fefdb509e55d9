#include "runtime/testing/scenario/real/real_ground.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <iterator>
#include <map>
#include <mutex>
#include <optional>
#include <unistd.h>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/testing/scenario/real/live_cluster.hpp"
#include "runtime/testing/scenario/real/real_cluster.hpp"
#include "runtime/testing/scenario/real/work_folder.hpp"

namespace cafmq::scenario {

namespace {

using ground_clock = std::chrono::steady_clock;

constexpr std::chrono::seconds node_start_limit{30};
constexpr std::chrono::milliseconds ground_look_interval{1};

caf::error refused_deed(std::string why) {
  return make_error(errc::invalid_parameter, std::move(why));
}

caf::error error_of(const failure& why) { return make_error(why.code, why.sentence); }

/// The program cafmq in PATH.
std::string program_in_path() {
  const char* path = std::getenv("PATH");
  const std::string folders = path != nullptr ? path : "";
  for (std::size_t at = 0; at < folders.size();) {
    const auto end = std::min(folders.find(':', at), folders.size());
    const auto file = folders.substr(at, end - at) + "/cafmq";
    if (::access(file.c_str(), X_OK) == 0) return file;
    at = end + 1;
  }
  throw std::runtime_error("a test cluster in real time needs the program cafmq, which is not in "
                           "PATH; name it in test_cluster_config::program");
}

/// What the threads of the clients tell.
class event_box {
public:
  void put(event what) {
    what.at = std::chrono::duration_cast<story_time>(ground_clock::now().time_since_epoch());
    const std::lock_guard lock{mutex_};
    events_.push_back(std::move(what));
  }
  std::vector<event> take() {
    const std::lock_guard lock{mutex_};
    return std::exchange(events_, {});
  }

private:
  std::mutex mutex_;
  std::vector<event> events_;
};

struct test_member {
  test_consumer who;
  push_consumer::listener listen;
  std::optional<push_consumer> runs{};
};

class real_ground final : public test_ground {
public:
  explicit real_ground(const std::string& program)
      : program_(program.empty() ? program_in_path() : program) {}

  caf::error open(const story& nodes) override;
  caf::error act(const step& what) override;
  caf::error create_topic(const std::string& name, std::int32_t queues) override;
  caf::error consume(const test_consumer& who, push_consumer::listener listen) override;
  result<send_result> send(const message& m, const std::string& key) override;
  void send_async(const message& m, producer::send_callback callback) override;

  story_time now() const override {
    return std::chrono::duration_cast<story_time>(ground_clock::now() - begun_);
  }
  bool pass_until(const std::function<bool()>& condition, story_time limit) override;
  std::string settle(story_time limit) override;
  std::vector<event> take_events() override;
  std::vector<std::string> name_servers() const override {
    return cluster_->files().operator_config().namesrv_addr;
  }
  std::string master_of(const std::string& broker) override { return cluster_->master_of(broker); }

private:
  bool has_running_replica(const std::string& broker);
  caf::error act_on_node(const step& what, const std::string& name);
  caf::error act_on_member(deed what, test_member& member);
  caf::error start(test_member& member);
  std::string unfinished();
  std::string unfinished(const test_member& member);
  void note_outcome(const message& m, const result<send_result>& how);

  std::string program_;
  work_folder folder_; // outlives the processes
  story story_;
  event_box told_;
  std::atomic<std::int64_t> open_sends_{0};
  ground_clock::time_point begun_ = ground_clock::now();
  std::unique_ptr<real_cluster> cluster_;
  process_table* nodes_ = nullptr;
  std::optional<client> client_;
  std::optional<admin> admin_;
  std::optional<live_cluster> look_;
  std::optional<producer> producer_;
  std::map<std::string, test_member> members_;
};

caf::error real_ground::open(const story& nodes) {
  story_ = nodes;
  cluster_ = std::make_unique<real_cluster>(story_, story_folder{folder_.path(), program_});
  nodes_ = &cluster_->processes();
  cluster_->relay().set_process(test_sender, ::getpid());
  cluster_->start();
  client_.emplace(cluster_->files().operator_config(),
                  client_callbacks{.log = [this](const log_line& line) {
                    if (line.level != log::level::debug)
                      told_.put({{}, happening::said, test_sender, {}, {}, line.text});
                  }});
  admin_.emplace(*client_);
  look_.emplace(*client_);
  producer_.emplace(*client_, producer_config{.producer_group = test_sender});
  begun_ = ground_clock::now();
  return {};
}

caf::error real_ground::act(const step& what) {
  const bool is_of_links = what.what == deed::cut || what.what == deed::heal
                           || what.what == deed::delay || what.what == deed::lose;
  for (const auto& name : what.who) {
    const auto member = members_.find(name);
    if (member != members_.end() && is_of_links)
      return refused_deed("in real time " + name
                          + " runs in the process of the test: name its links `test`, or use "
                            "virtual time");
    if (is_of_links) continue;
    auto problem =
      member != members_.end() ? act_on_member(what.what, member->second) : act_on_node(what, name);
    if (problem) return problem;
  }
  if (is_of_links) cluster_->relay().apply(what);
  return {};
}

caf::error real_ground::act_on_node(const step& what, const std::string& name) {
  std::string problem;
  switch (what.what) {
    case deed::start:
      nodes_->start(name);
      problem = nodes_->await_ready({name}, ground_clock::now() + node_start_limit);
      break;
    case deed::stop:
      nodes_->stop(name);
      if (!pass_until([&] { return !nodes_->is_running(name); }, node_start_limit))
        problem = name + " has not stopped in time";
      break;
    case deed::kill: nodes_->kill({name}); break;
    case deed::freeze: nodes_->freeze(name); break;
    case deed::thaw: nodes_->thaw(name); break;
    case deed::wipe_disk:
      if (nodes_->is_running(name))
        problem = name + " runs; kill it before its disk is wiped";
      else
        std::filesystem::remove_all(cluster_->store_of(name));
      break;
    default: problem = "real processes cannot do this";
  }
  return problem.empty() ? caf::error{} : refused_deed(std::move(problem));
}

caf::error real_ground::act_on_member(deed what, test_member& member) {
  const auto& name = member.who.name;
  if (what == deed::start) return start(member);
  if (what != deed::stop)
    return refused_deed("in real time " + name
                        + " runs in the process of the test, so it can only be stopped; use "
                          "virtual time, where it can be killed and frozen");
  if (!member.runs) return {};
  member.runs.reset();
  told_.put({{}, happening::stopped, name});
  return {};
}

caf::error real_ground::create_topic(const std::string& name, std::int32_t queues) {
  const auto made = admin_->ensure_topic({name}, {queues, queues});
  if (!made) return error_of(made.error());
  for (const auto& [broker, part] : made->brokers)
    if (!part.problem.empty() && has_running_replica(broker.value))
      return refused_deed("topic " + name + ": " + part.problem);
  return {};
}

caf::error real_ground::consume(const test_consumer& who, push_consumer::listener listen) {
  auto& member = members_[who.name];
  member = {who, std::move(listen)};
  if (member.who.settings.offset_store_dir.empty())
    member.who.settings.offset_store_dir = folder_.path();
  return start(member);
}

caf::error real_ground::start(test_member& member) {
  if (member.runs) return {};
  auto& consumer = member.runs.emplace(*client_, member.who.settings);
  if (const auto taken = consumer.subscribe(member.who.topic, member.who.tags); !taken)
    return error_of(taken.error());
  consumer.on_message([this, name = member.who.name,
                       listen = member.listen](std::span<const received_message> messages) {
    const auto tell = [&](happening what) {
      for (const auto& one : messages)
        told_.put(
          {{},
           what,
           name,
           body_text(one.body()),
           {std::string{one.queue_topic()}, one.broker(), one.queue_id(), one.queue_offset()}});
    };
    tell(happening::begun);
    const auto outcome = listen(messages);
    tell(outcome.status == consume_status::success ? happening::consumed : happening::failed);
    return outcome;
  });
  const auto started = consumer.start();
  if (!started) return error_of(started.error());
  told_.put({{}, happening::started, member.who.name});
  return {};
}

// -- sending --------------------------------------------------------------------------------------

void real_ground::note_outcome(const message& m, const result<send_result>& how) {
  event told{{}, happening::acknowledged, test_sender, body_text(m.body)};
  if (how)
    told.place = {how->queue().topic.value, how->queue().broker.value, how->queue().id.value,
                  how->queue_offset()};
  else {
    told.what = how.code() == errc::outcome_unknown ? happening::in_doubt : happening::refused;
    told.text = how.message();
  }
  told_.put(std::move(told));
}

result<send_result> real_ground::send(const message& m, const std::string& key) {
  told_.put({{}, happening::sent, test_sender, body_text(m.body)});
  auto outcome = key.empty() ? producer_->send(m) : producer_->send(m, key);
  note_outcome(m, outcome);
  return outcome;
}

void real_ground::send_async(const message& m, producer::send_callback callback) {
  told_.put({{}, happening::sent, test_sender, body_text(m.body)});
  ++open_sends_;
  producer_->send_async(m, [this, m, callback = std::move(callback)](result<send_result> outcome) {
    note_outcome(m, outcome);
    if (callback) callback(std::move(outcome));
    --open_sends_;
  });
}

// -- time -----------------------------------------------------------------------------------------

bool real_ground::pass_until(const std::function<bool()>& condition, story_time limit) {
  const auto end = ground_clock::now() + limit;
  while (!condition()) {
    if (ground_clock::now() >= end) return false;
    nodes_->wait_until(std::min(end, ground_clock::now() + ground_look_interval));
  }
  return true;
}

std::string real_ground::settle(story_time limit) {
  std::string problem;
  pass_until([&] { return (problem = unfinished()).empty(); }, limit);
  return problem;
}

bool real_ground::has_running_replica(const std::string& broker) {
  return std::ranges::any_of(members_of(story_, broker),
                             [&](const broker_role* one) { return nodes_->is_running(one->name); });
}

std::string real_ground::unfinished() {
  if (open_sends_ > 0) return std::to_string(open_sends_) + " sends have no outcome yet";
  for (const auto& [name, member] : members_)
    if (auto problem = unfinished(member); !problem.empty()) return problem;
  return {};
}

/// Looks at how far the members are, because offsets are committed only now and then.
std::string real_ground::unfinished(const test_member& member) {
  const auto& settings = member.who.settings;
  const bool is_alone = settings.model == message_model::broadcasting;
  std::map<message_place, std::int64_t>
    finished; // by queue, the offset up to which all is consumed
  for (const auto& [name, other] : members_) {
    const bool shares = other.who.topic == member.who.topic
                        && other.who.settings.consumer_group == settings.consumer_group;
    if (!other.runs || (is_alone ? &other != &member : !shares)) continue;
    for (const auto& queue : other.runs->queues()) {
      const auto& [topic, broker, id] = queue.queue;
      finished[{topic.value, broker.value, id.value}] = queue.committable_offset;
    }
  }
  std::string unreachable;
  for (const auto& queue : look_->queues_of(member.who.topic, unreachable)) {
    auto place = queue.begin;
    place.offset = -1;
    const auto known = finished.find(place);
    if (queue.end == queue.begin.offset || !has_running_replica(place.broker)
        || (known != finished.end() && known->second >= queue.end))
      continue;
    return "group " + settings.consumer_group + " has messages to consume in queue "
           + std::to_string(place.queue) + " of topic " + place.topic + " on " + place.broker;
  }
  const auto runs = [&](const std::string& broker) { return has_running_replica(broker); };
  const bool awaits_election =
    story_.controllers > 0 && std::ranges::all_of(broker_names(story_), runs);
  return awaits_election ? unreachable : "";
}

std::vector<event> real_ground::take_events() {
  auto events = nodes_->take_events();
  std::ranges::move(told_.take(), std::back_inserter(events));
  std::ranges::stable_sort(events, {}, &event::at);
  const auto begin = std::chrono::duration_cast<story_time>(begun_.time_since_epoch());
  std::erase_if(events,
                [&](const event& one) { return one.what == happening::said && one.at < begin; });
  for (auto& one : events)
    one.at = std::max(one.at - begin, story_time{0});
  return events;
}

} // namespace

std::unique_ptr<test_ground> make_real_ground(const std::string& program) {
  return std::make_unique<real_ground>(program);
}

} // namespace cafmq::scenario
