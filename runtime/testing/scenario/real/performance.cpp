#include "runtime/testing/scenario/real/performance.hpp"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/disk_wounds.hpp"

namespace cafmq::scenario {

namespace {

constexpr std::chrono::seconds start_limit{30};
/// Members have shared their queues long before, unless something is wrong.
constexpr std::chrono::seconds join_limit{5};
constexpr std::chrono::milliseconds look_interval{10};

caf::error refusal(std::string why) { return make_error(errc::invalid_parameter, std::move(why)); }

/// A step about a group says its topic, too.
step with_topic(const story& of, step what) {
  if (what.what != deed::replay) return what;
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        member && member->group == what.who.front())
      what.topic = member->topic;
  return what;
}

const member_role* as_member(const client_role& client) {
  return std::get_if<member_role>(&client.does);
}

message_place without_offset(message_place place) {
  place.offset = -1;
  return place;
}

} // namespace

performance::performance(const story& of, story_folder where)
    : story_(of), where_(where), processes_(of, std::move(where)) {}

caf::error performance::open() {
  const auto is_away = [&](const std::string& name) { return !is_there_at_first(story_, name); };
  auto servers = story_.name_servers;
  std::vector<std::string> brokers, clients;
  for (const auto& broker : story_.brokers)
    brokers.push_back(broker.name);
  for (const auto& client : story_.clients)
    clients.push_back(client.name);
  for (auto* names : {&servers, &brokers, &clients})
    std::erase_if(*names, is_away);
  auto problem = start_all(servers);
  if (problem.empty()) problem = start_all(brokers);
  connect(); // who looks for a name server too early tries again later
  if (problem.empty()) problem = make_topics(brokers);
  if (problem.empty()) problem = start_all(clients);
  if (!problem.empty()) return refusal(problem);
  for (const auto& client : story_.clients)
    if (as_member(client) != nullptr) processes_.begin(client.name);
  await_queues(clients);
  begin_ = steady::now();
  for (const auto& client : story_.clients)
    if (as_member(client) == nullptr) processes_.begin(client.name);
  return {};
}

story_time performance::now() const {
  return std::chrono::duration_cast<story_time>(steady::now() - begin_);
}

void performance::pass_until(story_time time) {
  while (now() < time)
    processes_.wait_until(begin_ + time);
}

caf::error performance::act(const step& what) {
  const int index = index_of(what);
  processes_.set_step(index);
  caf::error problem;
  switch (what.what) {
    case deed::start:
      for (const auto& name : what.who)
        start(name);
      break;
    case deed::stop:
      for (const auto& name : what.who)
        processes_.stop(name);
      break;
    case deed::kill: processes_.kill(what.who); break;
    case deed::freeze:
      for (const auto& name : what.who)
        processes_.freeze(name);
      break;
    case deed::thaw:
      for (const auto& name : what.who)
        processes_.thaw(name);
      break;
    case deed::cut:
    case deed::heal:
    case deed::delay:
    case deed::lose:
      processes_.apply(what);
      note(what, index);
      break;
    case deed::create_topic:
    case deed::change_topic:
    case deed::delete_topic:
    case deed::replay: errands_->run(with_topic(story_, what), index); break;
    default:
      problem = harm_disk(what);
      if (!problem) note(what, index);
  }
  processes_.set_step(-1);
  return problem;
}

caf::error performance::heal() {
  step all_links;
  all_links.what = deed::heal;
  processes_.apply(all_links);
  const auto revive = [&](const std::string& name) {
    processes_.thaw(name);
    start(name);
  };
  for (const auto& name : story_.name_servers)
    revive(name);
  for (const auto& broker : story_.brokers)
    revive(broker.name);
  for (const auto& client : story_.clients)
    if (as_member(client) != nullptr)
      revive(client.name);
    else {
      // One that knows how its transactions have ended must be there.
      if (std::get<sender_role>(client.does).transactions)
        revive(client.name);
      else
        processes_.thaw(client.name);
      processes_.finish(client.name);
    }
  return {};
}

last_look performance::settle(std::chrono::milliseconds limit) {
  const auto begun = steady::now();
  if (const auto delay = longest_delay(story_); delay.count() > 0)
    processes_.wait_until(begun + delay + std::chrono::seconds{1});
  const auto deadline = steady::now() + limit;
  auto problem = unquiet();
  while (!problem.empty() && steady::now() < deadline) {
    if (const auto lost = lost_node(); !lost.empty()) {
      problem = lost;
      break;
    }
    processes_.wait_until(std::min(deadline, steady::now() + look_interval));
    problem = unquiet();
  }
  auto seen = look_->all(groups(), story_.name_servers);
  seen.is_quiet = problem.empty();
  if (!problem.empty()) seen.problem = problem;
  return seen;
}

std::string performance::describe() {
  auto text = processes_.describe();
  for (const auto& topic : story_.topics) {
    std::string problem;
    for (const auto& queue : look_->queues_of(topic.name, problem))
      text += topic.name + " on " + queue.begin.broker + ", queue "
              + std::to_string(queue.begin.queue) + ": offsets "
              + std::to_string(queue.begin.offset) + " to " + std::to_string(queue.end) + "\n";
    if (!problem.empty()) text += topic.name + ": " + problem + "\n";
  }
  for (const auto& client : story_.clients)
    if (const auto why = unfinished(client); !why.empty()) text += why + "\n";
  return text + "logs and stores are in " + where_.path + "\n";
}

std::vector<event> performance::take_events() {
  collect();
  const auto begin = std::chrono::duration_cast<story_time>(begin_.time_since_epoch());
  auto taken = std::exchange(events_, {});
  std::erase_if(taken,
                [&](const event& one) { return one.what == happening::said && one.at < begin; });
  for (auto& one : taken)
    one.at = std::max(one.at - begin, story_time{0});
  return taken;
}

bool performance::is_broker(const std::string& name) const {
  return std::ranges::find(story_.brokers, name, &broker_role::name) != story_.brokers.end();
}

std::vector<std::string> performance::groups() const {
  std::set<std::string> names;
  for (const auto& client : story_.clients)
    if (const auto* member = as_member(client); member != nullptr && !member->broadcasting)
      names.insert(member->group);
  return {names.begin(), names.end()};
}

std::string performance::start_all(const std::vector<std::string>& names) {
  for (const auto& name : names)
    processes_.start(name);
  return processes_.await_ready(names, steady::now() + start_limit);
}

void performance::start(const std::string& name) {
  const bool is_new = !processes_.has_run(name);
  processes_.start(name);
  processes_.begin(name);
  if (!is_new || !is_broker(name)) return;
  // A topic of all brokers comes to a new one by itself, unless there was none before.
  const auto has_run = [&](const broker_role& one) {
    return one.name != name && processes_.has_run(one.name);
  };
  const bool is_first = std::ranges::none_of(story_.brokers, has_run);
  for (const auto& topic : story_.topics)
    if (topic.brokers.empty() ? is_first : std::ranges::count(topic.brokers, name) > 0)
      errands_->add_late(topic, name);
}

void performance::connect() {
  client_config config;
  config.namesrv_addr = processes_.name_servers();
  client_ = std::make_unique<client>(config, client_callbacks{.log = [](const log_line&) {}});
  admin_ = std::make_unique<admin>(*client_);
  look_ = std::make_unique<live_cluster>(*client_);
  errands_ = std::make_unique<topic_errands>(*client_);
}

std::string performance::make_topics(const std::vector<std::string>& brokers) {
  for (const auto& topic : story_.topics) {
    auto places = topic.brokers;
    if (places.empty() && !brokers.empty()) places = {""}; // all
    for (const auto& broker : places) {
      if (!broker.empty() && std::ranges::count(brokers, broker) == 0) continue; // comes later
      const auto made =
        admin_->ensure_topic({topic.name}, {topic.queues, topic.queues}, {.broker = broker});
      if (!made) return "topic " + topic.name + ": " + made.sentence();
      for (const auto& [name, part] : made->brokers)
        if (!part.problem.empty()) return "topic " + topic.name + ": " + part.problem;
    }
  }
  return {};
}

void performance::await_queues(const std::vector<std::string>& clients) {
  const auto deadline = steady::now() + join_limit;
  while (!has_shared_queues(clients) && steady::now() < deadline)
    processes_.wait_until(steady::now() + look_interval);
}

bool performance::has_shared_queues(const std::vector<std::string>& clients) {
  collect();
  std::map<std::string, std::size_t> wanted;                         // by topic
  std::map<std::pair<std::string, std::string>, std::size_t> shared; // by group and topic
  for (const auto& client : story_.clients) {
    const auto* member = as_member(client);
    if (member == nullptr || std::ranges::count(clients, client.name) == 0) continue;
    std::string problem;
    if (!wanted.contains(member->topic))
      wanted[member->topic] = look_->queues_of(member->topic, problem).size();
    // Each broadcasting member has all queues.
    shared[{member->broadcasting ? client.name : member->group, member->topic}] +=
      members_[client.name].queues.size();
  }
  return std::ranges::all_of(
    shared, [&](const auto& one) { return one.second == wanted[one.first.second]; });
}

caf::error performance::harm_disk(const step& what) {
  for (const auto& name : what.who) {
    if (processes_.is_running(name))
      return refusal(name
                     + " is running, and a real disk can only be changed while its broker is down; "
                       "kill it first, or omit --real");
    file_directory disk{where_.store_of(name)};
    caf::error problem;
    if (what.what == deed::wipe_disk)
      std::filesystem::remove_all(where_.store_of(name));
    else if (what.what == deed::tear_disk)
      problem = tear_log(disk, what.amount, system_random());
    else
      problem = damage_log(disk, what.amount, system_random());
    if (problem) return problem;
    // The broker would refuse to start without the synced end of its log. This accepts the loss.
    if (what.what == deed::tear_disk)
      if (auto removed = disk.remove("manifest"); !removed) return removed.error();
  }
  return {};
}

void performance::note(const step& what, int index) {
  event done;
  done.at = std::chrono::duration_cast<story_time>(steady::now().time_since_epoch());
  done.what = happening::step_done;
  if (!what.who.empty()) done.who = what.who.front();
  done.text = to_text(what);
  done.step = index;
  events_.push_back(std::move(done));
}

int performance::index_of(const step& what) const {
  const auto found = std::ranges::find(story_.steps, what);
  return found == story_.steps.end() ? -1 : static_cast<int>(found - story_.steps.begin());
}

void performance::collect() {
  auto said = processes_.take_events();
  std::ranges::stable_sort(said, {}, &event::at);
  for (const auto& one : said)
    follow(one);
  std::ranges::move(said, std::back_inserter(events_));
  std::ranges::move(errands_->take_events(), std::back_inserter(events_));
  std::ranges::stable_sort(events_, {}, &event::at);
}

void performance::follow(const event& what) {
  auto& member = members_[what.who];
  const auto queue = without_offset(what.place);
  switch (what.what) {
    case happening::started:
    case happening::killed:
    case happening::stopped: member.queues.clear(); break;
    case happening::took_queue: member.queues.insert(queue); break;
    case happening::gave_queue: member.queues.erase(queue); break;
    case happening::consumed:
    case happening::failed:
      member.next[queue] = std::max(member.next[queue], what.place.offset + 1);
      break;
    default: break;
  }
}

std::string performance::unquiet() {
  for (const auto& name : story_.name_servers)
    if (processes_.has_run(name) && !processes_.is_ready(name)) return name + " is not ready";
  for (const auto& broker : story_.brokers)
    if (processes_.has_run(broker.name) && !processes_.is_ready(broker.name))
      return broker.name + " is not ready";
  if (!errands_->is_idle()) return "a topic is still being changed";
  for (const auto& client : story_.clients)
    if (as_member(client) == nullptr && processes_.is_running(client.name))
      return client.name + " does not know the outcome of its last messages yet";
  collect();
  std::set<std::pair<std::string, std::string>> asked; // of groups with many members once
  for (const auto& client : story_.clients)
    if (const auto* member = as_member(client);
        member != nullptr
        && (member->broadcasting || asked.insert({member->group, member->topic}).second))
      if (auto why = unfinished(client); !why.empty()) return why;
  std::string problem;
  const auto told = look_->topics(story_.name_servers, problem);
  for (const auto& broker : story_.brokers)
    if (problem.empty() && processes_.has_run(broker.name)
        && std::ranges::find(told, broker.name, &broker_topics::who) == told.end())
      problem = "the name servers do not know " + broker.name + " yet";
  return problem.empty() ? topic_difference(story_, told) : problem;
}

std::string performance::unfinished(const client_role& client) {
  const auto* member = as_member(client);
  if (member == nullptr || !processes_.is_running(client.name)) return {};
  if (!member->broadcasting) return look_->unfinished(member->group, member->topic);
  if (member->tags != "*") return {}; // messages of a story have no tags
  std::string problem;
  for (const auto& queue : look_->queues_of(member->topic, problem))
    if (queue.end > queue.begin.offset
        && members_[client.name].next[without_offset(queue.begin)] < queue.end)
      return client.name + " has not consumed everything in queue "
             + std::to_string(queue.begin.queue) + " of " + member->topic + " on "
             + queue.begin.broker;
  return problem;
}

std::string performance::lost_node() {
  const auto is_lost = [&](const std::string& name) {
    return processes_.has_run(name) && !processes_.is_running(name);
  };
  for (const auto& name : story_.name_servers)
    if (is_lost(name)) return name + " does not start again";
  for (const auto& broker : story_.brokers)
    if (is_lost(broker.name)) return broker.name + " does not start again";
  return {};
}

} // namespace cafmq::scenario
