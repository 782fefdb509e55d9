#include "actors/broker/lag/lag_monitor_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/typed_response_promise.hpp>
#include <utility>

#include "actors/broker/lag/lag_monitor_state_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/errors.hpp"
#include "messages/remoting/native_request.hpp"

namespace cafmq::lag_monitoring {

namespace {

/// Further observers get the previous results at once.
constexpr std::size_t listings_max = 64;
/// An older result no longer serves as an estimate.
constexpr std::chrono::minutes result_age_max{2};

// -- one group ------------------------------------------------------------------------------------

void ask_group(pointer self, const watched_pointer& group, bool fresh, const on_lag& done,
               const std::function<void(const caf::error&)>& failed) {
  make_request(self, group->actor, caf::infinite, publish_group{fresh})
    .then(
      [=](const group_publication& publication) {
        group->published = publication.group;
        count_lag(self, group, done);
      },
      failed);
}

void refresh_consumers(pointer self, const watched_pointer& group, bool fresh, const on_lag& done) {
  const auto find_and_ask = [=](const caf::error&) {
    make_request(self, self->state.parts.broker, caf::infinite, find_group_actor{group->name})
      .then(
        [=](const found_group_actor& found) {
          group->actor = found.actor;
          ask_group(self, group, fresh, done, done);
        },
        done);
  };
  group->actor ? ask_group(self, group, fresh, done, find_and_ask) : find_and_ask({});
}

void refresh(pointer self, const watched_pointer& group, const lag_query& query,
             const on_lag& done) {
  if (group->producers)
    return make_request(self, group->producers, caf::infinite, get_group_summary{})
      .then(
        [=](const group_summary& summary) {
          group->last = std::make_shared<const reported_group>(reported_group{{summary, {}, {}}});
          group->last_at = self->clock().now();
          done(group->last);
        },
        done);
  // The others must also see a join that is still in the group's mailbox.
  if (query.is_listing && !query.fresh && group->published && !group->published->validity.expired())
    return count_lag(self, group, done);
  refresh_consumers(self, group, query.fresh, done);
}

// -- queries --------------------------------------------------------------------------------------

void add_without_result(pointer self, const watched_group& group, bool fresh, lag_snapshot& to) {
  const auto age =
    std::chrono::ceil<std::chrono::milliseconds>(self->clock().now() - group.last_at);
  reported_group result{{}, {lag_accuracy::unknown}};
  result.group.summary.group = group.name;
  if (group.last && !fresh && age <= result_age_max) {
    result = *group.last;
    result.details.accuracy = std::max(result.details.accuracy, lag_accuracy::estimated);
    to.age = std::max(to.age, age);
  } else if (group.producers) {
    return;
  }
  to.groups.push_back(std::make_shared<const reported_group>(std::move(result)));
}

void respond(pointer self, lag_query& query) {
  if (!query.respond) return;
  lag_snapshot snapshot;
  snapshot.groups.reserve(query.groups.size());
  for (std::size_t i = 0; i < query.groups.size(); ++i) {
    const auto& group = *query.groups[i];
    if (i < query.results.size() && query.results[i])
      snapshot.groups.push_back(query.results[i]);
    else if (self->state.groups.contains({group.name, !group.producers}))
      add_without_result(self, group, query.fresh, snapshot);
  }
  std::exchange(query.respond, nullptr)(std::move(snapshot));
}

void take_result(pointer self, std::uint64_t id, std::size_t index,
                 const caf::expected<lag_pointer>& result) {
  auto& query = self->state.queries.at(id);
  --query.open;
  query.has_advanced = true;
  if (result)
    query.results[index] = *result;
  else if (!query.is_listing)
    std::exchange(query.respond, nullptr)(result.error());
  if (!std::exchange(query.is_due, true)) self->send(self, continue_query{id});
}

void advance_query(pointer self, std::uint64_t id) {
  auto& query = self->state.queries.at(id);
  query.is_due = false;
  while (query.open < groups_at_once && query.results.size() < query.groups.size()) {
    const auto index = query.results.size();
    query.results.emplace_back();
    ++query.open;
    refresh(self, query.groups[index], query, [=](const caf::expected<lag_pointer>& result) {
      take_result(self, id, index, result);
    });
  }
  if (query.open > 0) return;
  respond(self, query);
  if (query.is_listing) --self->state.listings;
  self->state.queries.erase(id);
}

/// A new master has no previous results, and needs seconds to load and count thousands of groups.
void end_or_extend(pointer self, query_overdue due) {
  const auto found = self->state.queries.find(due.id);
  if (found == self->state.queries.end()) return;
  auto& query = found->second;
  const auto is_unknown = [oldest =
                             self->clock().now() - result_age_max](const watched_pointer& group) {
    return !group->last || group->last_at < oldest;
  };
  if (query.extensions-- > 0 && std::exchange(query.has_advanced, false)
      && std::ranges::any_of(query.groups, is_unknown))
    return self->delayed_send(self, query.patience, due);
  respond(self, query);
}

/// `only`: empty for all groups.
void begin_query(pointer self, lag_query query, const group_name& only) {
  auto& state = self->state;
  const auto id = ++state.last_query;
  query.is_listing = only.value.empty();
  if (query.is_listing) {
    query.groups.reserve(state.groups.size());
    for (const auto& [key, group] : state.groups)
      query.groups.push_back(group);
    if (state.listings >= listings_max) return respond(self, query);
    ++state.listings;
    self->delayed_send(self, query.patience, query_overdue{id});
  } else {
    auto found = state.groups.find({only, true});
    if (found == state.groups.end()) found = state.groups.find({only, false});
    if (found == state.groups.end())
      return query.respond(make_error(errc::group_not_exist, "there is no group " + only.value));
    query.groups.push_back(found->second);
  }
  state.queries.emplace(id, std::move(query));
  advance_query(self, id);
}

template <class Reply>
caf::result<Reply> serve(pointer self, const group_name& only, const get_lag_snapshot& how,
                         Reply (*convert)(const lag_snapshot&)) {
  auto promise = self->make_response_promise<Reply>();
  const auto deliver = [=](const caf::expected<lag_snapshot>& snapshot) mutable {
    snapshot ? promise.deliver(convert(*snapshot)) : promise.deliver(snapshot.error());
  };
  begin_query(self, {deliver, how.fresh, how.patience, how.extensions}, only);
  return promise;
}

// -- the forms of a response ----------------------------------------------------------------------

lag_snapshot as_snapshot(const lag_snapshot& snapshot) { return snapshot; }

group_description as_description(const lag_snapshot& snapshot) {
  return snapshot.groups.front()->group;
}

group_list as_list(const lag_snapshot& snapshot) {
  group_list list;
  list.groups.reserve(snapshot.groups.size());
  for (const auto& one : snapshot.groups)
    list.groups.push_back(one->group.summary);
  return list;
}

encoded_lag_report as_report_of_all(const lag_snapshot& snapshot) {
  lag_report report;
  report.groups.reserve(snapshot.groups.size());
  for (const auto& one : snapshot.groups)
    report.groups.push_back({{one->group.summary, {}, {}}, one->details});
  return {remoting::encode_native(report)};
}

encoded_lag_report as_report_of_one(const lag_snapshot& snapshot) {
  lag_report report;
  report.groups.emplace_back(*snapshot.groups.front());
  return {remoting::encode_native(report)};
}

// -- the actor ------------------------------------------------------------------------------------

void take_facts(monitor_state& state, const lag_facts_changed& changes) {
  const auto watched = [&](const group_name& name, bool consumes) -> watched_group& {
    auto& known = state.groups[{name, consumes}];
    if (!known) known = std::make_shared<watched_group>(watched_group{name});
    return *known;
  };
  for (const auto& [name, facts] : changes.consumers)
    if (facts)
      watched(name, true).facts = *facts;
    else
      state.groups.erase({name, true});
  for (const auto& [name, actor] : changes.producers)
    if (actor)
      watched(name, false).producers = actor;
    else
      state.groups.erase({name, false});
  for (const auto& [name, facts] : changes.topics)
    if (facts)
      state.topics[name] = *facts;
    else
      state.topics.erase(name);
}

void stop(pointer self, caf::error why) {
  for (auto& [id, query] : self->state.queries)
    if (query.respond)
      query.respond(make_error(errc::service_not_available, "the broker no longer serves groups"));
  self->state = {}; // the broker holds this actor
  self->quit(std::move(why));
}

/// Observers and later changes wait in the mailbox until the last page.
void take_pages(pointer self, const lag_facts_changed& page) {
  take_facts(self->state, page);
  if (!page.rest.wants_any()) return;
  self->request(self->state.parts.broker, caf::infinite, page.rest)
    .await([=](const lag_facts_changed& next) { take_pages(self, next); },
           [=](caf::error& why) { stop(self, std::move(why)); });
}

inbox::behavior_type lag_monitor_actor(pointer self, lag_monitor_parts parts) {
  make_safe(self);
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  self->set_down_handler([=](caf::down_msg&) { stop(self, caf::exit_reason::user_shutdown); });
  self->monitor(parts.broker);
  parts.sources.topic = [self](const topic_name& topic) {
    const auto found = self->state.topics.find(topic);
    return found == self->state.topics.end() ? lag_topic_facts{} : found->second;
  };
  self->state.parts = std::move(parts);
  return {
    [=](const list_groups& request) { return serve(self, {}, {request.fresh}, as_list); },
    [=](const describe_group& request) {
      return serve(self, request.group, {request.fresh}, as_description);
    },
    [=](const get_lag& request) {
      return serve(self, request.group, {request.fresh},
                   request.group.value.empty() ? as_report_of_all : as_report_of_one);
    },
    [=](const get_lag_snapshot& request) { return serve(self, {}, request, as_snapshot); },
    [=](const lag_facts_changed& changes) { take_pages(self, changes); },
    [=](continue_query due) { advance_query(self, due.id); },
    [=](query_overdue due) { end_or_extend(self, due); },
    [=](continue_counting) { count_next(self); },
    [=](check_read) { check_reading(self); },
  };
}

} // namespace

} // namespace cafmq::lag_monitoring

namespace cafmq {

lag_monitor_handle spawn_lag_monitor(caf::actor_system& system, lag_monitor_parts parts) {
  return system.spawn(lag_monitoring::lag_monitor_actor, std::move(parts));
}

} // namespace cafmq
