#include "actors/client/consumer/consumer_world.hpp"

#include <algorithm>
#include <doctest/doctest.h>
#include <limits>

#include "messages/codec/java_hash.hpp"

namespace cafmq::test {

namespace {

const topic_name topic{"orders"};

std::size_t index_of(const local_queue& queue) { return static_cast<std::size_t>(queue.id.value); }

/// Bodies name the epoch in which they were pulled, counted from 0.
std::int64_t epoch_of(std::string_view body) { return std::stoll(std::string{body.substr(6)}) + 1; }

} // namespace

consumer_world::consumer_world(std::uint64_t seed, consumer_config config, int count,
                               std::string expression)
    : queues(static_cast<std::size_t>(count)), chance_(seed), config_(std::move(config)),
      expression_(std::move(expression)), parsed_(*subscription_expression::parse(expression_)) {}

consumer_world::member& consumer_world::add(const std::string& name) {
  auto& who = members[name];
  who.name = name;
  who.machine = std::move(*consumer_machine::make({config_,
                                                   {name},
                                                   {{topic, expression_, 0}},
                                                   std::chrono::seconds{30},
                                                   std::chrono::seconds{3},
                                                   1'000}));
  who.machine->start({}, now);
  link(who);
  return who;
}

void consumer_world::link(member& who) {
  who.linked = true;
  who.machine->link_up(model_broker, now);
  collect(who);
}

void consumer_world::cut(member& who) {
  who.linked = false;
  who.sent.clear();
  who.received.clear();
  for (auto& queue : queues) {
    if (queue.owner == who.name) queue.owner.clear();
    if (queue.locker == who.name) queue.locker.clear();
  }
  who.machine->link_down(model_broker, now);
  collect(who);
  share();
}

void consumer_world::crash(const std::string& name) {
  cut(members.at(name));
  members.erase(name);
}

void consumer_world::append(int queue, std::string tag) {
  queues[static_cast<std::size_t>(queue)].tags.push_back(std::move(tag));
}

void consumer_world::share() {
  std::vector<std::string> names;
  for (const auto& [name, who] : members)
    if (who.linked && !who.left) names.push_back(name);
  for (auto& queue : queues)
    queue.target = names.empty() ? "" : names[below(names.size())];
  settle_ownership();
}

std::int64_t model_queue::first_rewritten(std::int64_t epoch) const {
  auto first = std::numeric_limits<std::int64_t>::max();
  for (auto later = static_cast<std::size_t>(std::max<std::int64_t>(epoch, 1));
       later <= ends.size(); ++later)
    first = std::min(first, ends[later - 1]);
  return first;
}

void consumer_world::lose_ends() {
  std::vector<std::string> linked;
  for (auto& [name, who] : members)
    if (who.linked) linked.push_back(name);
  for (const auto& name : linked)
    cut(members.at(name));
  for (auto& queue : queues) {
    auto end = static_cast<std::int64_t>(below(queue.tags.size() + 1));
    queue.ends.push_back(end);
    queue.tags.resize(static_cast<std::size_t>(end));
    queue.times.erase(queue.times.lower_bound(end), queue.times.end());
    queue.committed = std::min(queue.committed, end);
  }
  for (const auto& name : linked)
    link(members.at(name));
}

/// A queue is taken from its owner first, and given to the next when it is free.
void consumer_world::settle_ownership() {
  std::set<std::string> news;
  for (auto& queue : queues) {
    if (queue.owner == queue.target) continue;
    queue.is_moving = !queue.owner.empty();
    if (queue.is_moving) {
      news.insert(queue.owner); // it learns that it has to give the queue back
    } else {
      queue.owner = queue.target;
      news.insert(queue.owner);
    }
  }
  for (const auto& name : news)
    if (auto i = members.find(name); i != members.end() && i->second.linked) assign(i->second);
}

void consumer_world::assign(member& who) {
  queue_assignment list{{config_.consumer_group}, model_broker, ++who.revision, {}};
  for (std::size_t i = 0; i < queues.size(); ++i)
    if (queues[i].owner == who.name && !queues[i].is_moving)
      list.queues.push_back(
        {{topic, {static_cast<std::int32_t>(i)}}, {queues[i].committed}, queues[i].history()});
  reply(who, [this, &who, list] { who.machine->assigned(list, now); });
}

void consumer_world::collect(member& who) {
  for (auto& effect : who.machine->take_effects()) {
    if (auto* delivered = std::get_if<deliver_batch>(&effect))
      who.waiting.put(std::make_shared<shared_batch>(std::move(delivered->batch)));
    else if (auto* recall = std::get_if<recall_queue>(&effect))
      for (const auto& rest : who.waiting.recall(recall->queue))
        who.machine->returned(rest, now);
    else if (auto* failed = std::get_if<return_failed>(&effect))
      who.returning.push_back(std::move(*failed));
    else if (std::holds_alternative<consumer_done>(effect))
      who.closed = true;
    else if (who.linked
             && (std::holds_alternative<ask_about_queue>(effect)
                 || std::holds_alternative<tell_group>(effect)))
      who.sent.push_back(std::move(effect));
  }
  who.machine->check_invariants();
}

void consumer_world::step() {
  for (auto& [name, who] : members) {
    switch (below(4)) {
      case 0: act_for_broker(who); break;
      case 1: hear(who); break;
      case 2: listen(who); break;
      default: break;
    }
  }
  pass(std::chrono::milliseconds{below(20)});
}

void consumer_world::pass(std::chrono::milliseconds span) {
  now += span;
  for (auto& [name, who] : members) {
    if (now < who.machine->next_tick()) continue;
    who.machine->tick(now);
    collect(who);
  }
}

void consumer_world::settle(std::chrono::milliseconds span) {
  for (auto end = now + span; now < end; pass(std::chrono::milliseconds{25})) {
    bool busy = true;
    while (busy) {
      busy = false;
      for (auto& [name, who] : members)
        busy = take_back(who) || act_for_broker(who) || hear(who) || listen(who) || busy;
    }
  }
}

/// What the broker takes back is its business from then on, as if it were consumed.
bool consumer_world::take_back(member& who) {
  if (who.returning.empty()) return false;
  const auto failed = std::move(who.returning.front());
  who.returning.pop_front();
  const bool is_taken = who.linked && below(2) == 0;
  auto& queue = queues[index_of({topic, failed.queue.id})];
  for_each_record(failed.request.records.span(), [&](const record_view& record) {
    if (is_taken && record.offset.value < queue.first_rewritten(epoch_of(record.body)))
      ++queue.times[record.offset.value];
  });
  who.machine->returned(failed.queue, failed.offsets, is_taken, now);
  collect(who);
  return true;
}

bool consumer_world::act_for_broker(member& who) {
  if (!who.returning.empty() && below(3) == 0) return take_back(who);
  if (!who.linked || who.sent.empty()) return false;
  auto effect = std::move(who.sent.front());
  who.sent.pop_front();
  if (auto* question = std::get_if<ask_about_queue>(&effect))
    handle(who, *question);
  else
    handle(who, std::get<tell_group>(effect));
  return true;
}

bool consumer_world::hear(member& who) {
  if (who.received.empty()) return false;
  auto news = std::move(who.received.front());
  who.received.pop_front();
  news();
  collect(who);
  return true;
}

/// A listener begins the next messages, or ends what it is at.
bool consumer_world::listen(member& who) {
  auto next = who.waiting.front();
  if (next && who.listening.size() < 3 && below(2) == 0) {
    auto part = next->claim(1 + static_cast<std::int32_t>(below(3)));
    who.listening.push_back({std::move(next), part});
    return true;
  }
  if (who.listening.empty()) return next != nullptr;
  auto i = who.listening.begin() + static_cast<std::ptrdiff_t>(below(who.listening.size()));
  auto ended = std::move(*i);
  who.listening.erase(i);
  who.machine->consumed(listen_to(ended), now);
  collect(who);
  return true;
}

/// A listener that looks at the revocation where order counts, compares tags, and fails now and
/// then.
consumed_parts consumer_world::listen_to(const work& what) {
  const auto& batch = what.batch->batch();
  consumed_parts result{batch.delivery, {what.part}, {}, no_offset, {}};
  auto& queue = queues[index_of({topic, batch.queue.id})];
  auto stop_at = below(4);
  bool ended = false;
  auto bytes = batch.records.span().subspan(what.part.begin, what.part.end - what.part.begin);
  for_each_record(bytes, [&](const record_view& record) {
    if (ended) return;
    if (batch.in_order && batch.wanted.revoked() && stop_at-- == 0) {
      result.untried = record.offset;
      ended = true;
      return;
    }
    auto tag = find_property(record.properties, property::tags);
    if (!batch.tags.empty()
        && std::find(batch.tags.begin(), batch.tags.end(), tag) == batch.tags.end())
      return;
    if (failures_ && below(10) == 0) {
      result.failed.push_back({record.offset});
      ended = batch.in_order;
      return;
    }
    if (record.offset.value >= queue.first_rewritten(epoch_of(record.body)))
      return; // the broker has lost it
    ++queue.times[record.offset.value];
    queue.order.push_back(record.offset.value);
  });
  return result;
}

void consumer_world::handle(member& who, ask_about_queue& question) {
  auto answer_with = [&](auto answer) {
    reply(who, [this, &who, queue = question.queue, ticket = question.ticket, answer] {
      who.machine->answered(queue, ticket, answer, now);
    });
  };
  const auto& queue = queues[index_of({topic, question.queue.id})];
  if (auto* pull = std::get_if<pull_messages>(&question.request))
    return handle_pull(who, question, *pull);
  if (std::holds_alternative<get_queue_bounds>(question.request))
    return answer_with(queue_bounds{{0}, {static_cast<std::int64_t>(queue.tags.size())}, 0, 0});
  if (std::holds_alternative<fetch_offsets>(question.request))
    return answer_with(
      committed_offsets{{{{topic, question.queue.id}, {queue.committed}, queue.history()}}});
  answer_with(found_offset{{0}});
}

void consumer_world::handle_pull(member& who, const ask_about_queue& question,
                                 const pull_messages& pull) {
  const auto& queue = queues[index_of({topic, pull.queue})];
  auto end = static_cast<std::int64_t>(queue.tags.size());
  pulled_messages answer;
  answer.min = {0};
  answer.max = {end};
  answer.history = queue.history();
  auto known = pull.history.log_epoch;
  if (known != 0 && pull.from.value > queue.first_rewritten(known)) {
    answer.status = pull_status::history_changed;
    answer.next = {queue.first_rewritten(known)};
    return reply(who, [this, &who, queue = question.queue, ticket = question.ticket, answer] {
      who.machine->answered(queue, ticket, answer, now);
    });
  }
  auto body = "epoch " + std::to_string(queue.ends.size());
  std::vector<stored> found;
  auto most = 1 + below(12);
  auto at = pull.from.value;
  for (; at < end && found.size() < most; ++at) {
    const auto& tag = queue.tags[static_cast<std::size_t>(at)];
    if (pull.filter.accepts(tag.empty() ? 0 : java_hash(tag))) found.push_back({at, tag, body});
  }
  answer.next = {at};
  answer.count = static_cast<std::int32_t>(found.size());
  answer.status = !found.empty()         ? pull_status::found
                  : at > pull.from.value ? pull_status::no_matched_message
                                         : pull_status::no_new_message;
  answer.records = records_of(found);
  if (below(30) == 0 && failures_) {
    reply(who, [this, &who, queue = question.queue, ticket = question.ticket] {
      who.machine->question_failed(queue, ticket, make_error(errc::system_busy), now);
    });
    return;
  }
  reply(who, [this, &who, queue = question.queue, ticket = question.ticket, answer] {
    who.machine->answered(queue, ticket, answer, now);
  });
}

bool consumer_world::wanted(const model_queue& queue, std::int64_t offset) const {
  return parsed_.accepts(queue.tags[static_cast<std::size_t>(offset)]);
}

/// C5: whatever lies before a committed offset has been consumed.
void consumer_world::commit(const queue_position& position) {
  if (position.offset == no_offset) return;
  auto& queue = queues[index_of(position.queue)];
  auto reached = std::min(position.offset.value, queue.first_rewritten(position.history.log_epoch));
  for (std::int64_t offset = 0; offset < reached; ++offset)
    if (wanted(queue, offset)) CHECK_MESSAGE(queue.times.count(offset) == 1, offset);
  queue.committed = reached;
}

void consumer_world::handle(member& who, tell_group& letter) {
  if (std::holds_alternative<join_consumer_group>(letter.request)) {
    if (std::none_of(queues.begin(), queues.end(),
                     [&](const model_queue& queue) { return queue.target == who.name; }))
      share();
    assign(who);
    reply(who, [this, &who, revision = who.revision] {
      who.machine->joined(model_broker, group_joined{revision}, now);
    });
  } else if (auto* lock = std::get_if<lock_queues>(&letter.request)) {
    locked_queues held;
    for (const auto& queue : lock->queues) {
      auto& known = queues[index_of(queue)];
      if (known.owner == who.name && known.locker.empty()) known.locker = who.name;
      if (known.locker == who.name) held.queues.push_back(queue);
    }
    reply(who, [this, &who, request = *lock, held, asked = now] {
      who.machine->locked(model_broker, asked, request, held, now);
    });
  } else if (auto* unlock = std::get_if<unlock_queues>(&letter.request)) {
    for (const auto& queue : unlock->queues)
      if (queues[index_of(queue)].locker == who.name) queues[index_of(queue)].locker.clear();
  } else if (auto* offsets = std::get_if<commit_offsets>(&letter.request)) {
    for (const auto& position : offsets->positions)
      if (queues[index_of(position.queue)].owner == who.name) commit(position);
    reply(who, [&who, request = *offsets] { who.machine->committed(model_broker, request); });
  } else if (auto* release = std::get_if<release_queues>(&letter.request)) {
    for (const auto& position : release->queues) {
      auto& queue = queues[index_of(position.queue)];
      if (queue.owner != who.name) continue;
      commit(position);
      queue.owner.clear();
    }
    settle_ownership();
  } else {
    who.left = true;
    for (auto& queue : queues) {
      if (queue.owner == who.name) queue.owner.clear();
      if (queue.locker == who.name) queue.locker.clear();
    }
    share();
    reply(who, [this, &who] { who.machine->left(model_broker, now); });
  }
}

void consumer_world::check_all_consumed() const {
  for (const auto& queue : queues)
    for (std::size_t offset = 0; offset < queue.tags.size(); ++offset)
      CHECK((queue.times.count(static_cast<std::int64_t>(offset)) != 0)
            == wanted(queue, static_cast<std::int64_t>(offset)));
}

} // namespace cafmq::test
