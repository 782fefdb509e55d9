#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <tuple>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/pull_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/security/message_access.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::gateway {

namespace {

using namespace std::chrono_literals;

/// How long a client waits for a queue that another member still works on, before it asks again.
constexpr auto wait_for_queue = 300ms;
constexpr auto wait_for_heartbeat = 50ms;
constexpr auto heartbeat_limit = 1s;

/// The filter that goes with a pull: its own, or what the client subscribes to.
caf::expected<message_filter> filter_of(const broker_session_state& session,
                                        const translated_pull& pull) {
  if (pull.has_filter) return pull.filter;
  const auto& [group, topic] = std::tie(pull.letter.group, pull.letter.topic);
  const auto member = session.consumers.find(group);
  if (member != session.consumers.end())
    if (const auto* wanted = member->second.filters.find(topic)) return *wanted;
  return make_error(errc::subscription_not_exist,
                    "group " + group.value + " of this client does not subscribe to topic "
                      + topic.value + "; its next heartbeat registers it");
}

/// After a switchover, a Java client's first pull at the new master can overtake the heartbeat that
/// it sends on each new connection. An error would stop that queue for a second.
bool awaits_heartbeat(session_pointer self) {
  auto& session = self->state;
  const auto& shared = session.parts->forwarding;
  if (!shared || !shared->has_controllers || !session.client.value.empty()) return false;
  const auto now = self->clock().now();
  if (!session.heartbeat_due) session.heartbeat_due = now + heartbeat_limit;
  return now < *session.heartbeat_due;
}

void commit(session_pointer self, const request_context& to, const group_name& group,
            const queue_position& position) {
  commit_offsets letter{
    group,
    self->state.queues.committer(self->state.client, group, position.queue, false),
    {self->state.queues.with_generation(group, position)},
    may_be_push_consumer(self->state, group)};
  self->state.broker.request(
    to.who, std::move(letter), [](const offsets_committed&) {}, [](const caf::error&) {});
}

/// All MQTT gateways are members of one group, and each reads any light queue without subscribing.
/// Such pulls claim no queue, and leave nothing in the session.
bool pulls_as_member(const broker_session_state& session, const group_name& group,
                     const topic_name& topic) {
  const auto member = session.consumers.find(group);
  return member != session.consumers.end()
         && (!has_light_prefix(topic.value) || member->second.filters.find(topic) != nullptr);
}

void answer_pull(session_pointer self, const answer_slip& to, const read_ahead::part& part) {
  auto& session = self->state;
  const auto held = session.pulls.extract(to.opaque);
  if (held.empty()) return;
  if (const auto& pull = held.mapped(); pulls_as_member(session, pull.group, pull.queue.topic)) {
    queue_position next{pull.queue, part.from.next, part.from.history};
    // That position is from another replica. The records before it here may yet be truncated.
    if (next.offset == pull.from && next.offset > part.from.max)
      next.history.log_epoch =
        session.queues.history_at(pull.group, pull.queue, pull.from).log_epoch;
    session.queues.pulled(pull.group, next);
    // The client may miss or ignore this response, and its next pull would look valid.
    if (part.from.status == pull_status::history_changed) {
      session.queues.move(pull.group, next);
      session.queues.note_rewind(pull.group, next);
    }
  } else if (part.from.status == pull_status::offset_illegal && pull.from > part.from.max) {
    session.queues.note_overrun(pull.group, pull.queue); // its group hears of it after a heartbeat
  }
  const auto status = part.from.status;
  if (status == pull_status::offset_illegal || status == pull_status::history_changed)
    return answer(self, to, held.mapped().moved_to(part.from, session.queues));
  deliver(self, to, answer_of(part.from), part.records);
}

void start_pull(session_pointer self, const pull_messages& letter, const request_context& to) {
  auto& ahead = self->state.ahead;
  // What one request may read of such a topic says nothing about the next.
  const bool reads_ahead = !to.who.has_policies() || !mixes_topics(letter.topic);
  const auto clients =
    self->state.client.value.empty() || !reads_ahead ? 0 : self->state.parts->clients->all().size();
  if (const auto here = reads_ahead ? ahead.find(letter, self->clock().now()) : std::nullopt)
    return answer_pull(self, to, *here);
  self->state.broker.request(
    to.who, ahead.widened(letter, clients),
    [=](const pulled_messages& pulled) {
      auto& session = self->state;
      if (!session.pulls.contains(to.opaque)) return;
      answer_pull(self, to, session.ahead.keep(letter, pulled, self->clock().now()));
      if (session.ahead.empty() || std::exchange(session.is_forgetting, true)) return;
      self->delayed_send(self, read_ahead::kept_for, forget_ahead{});
    },
    [=](const caf::error& why) {
      if (self->state.pulls.erase(to.opaque) > 0) refuse(self, to, why);
    });
}

position_origin note_source(broker_session_state& session, const translated_pull& pull,
                            bool is_member) {
  const auto& group = pull.letter.group;
  const queue_position from{{pull.letter.topic, pull.letter.queue}, pull.letter.from};
  if (!is_member && has_light_prefix(from.queue.topic.value)) return position_origin::checked;
  const bool is_push = may_be_push_consumer(session, group);
  auto origin = position_origin::checked;
  if (is_push || (is_member && !session.queues.has_chosen(group, from.queue)))
    origin = session.queues.note_origin(group, from.queue, from.offset);
  if (is_member && origin == position_origin::checked) return origin;
  const bool resumes = session.queues.resumes(
    group, from, session.parts->clients->was_offered(from.queue, from.offset));
  if (origin != position_origin::carried || !resumes) return origin;
  return is_push || pull.is_lite || session.queues.has_overrun(group, from.queue)
           ? position_origin::resumed
           : position_origin::named;
}

/// Pulls when the queue is the client's; else the client is told later that nothing has come.
void claim_and_pull(session_pointer self, const choosing_group& group, pull_messages letter,
                    position_origin source, const request_context& to) {
  const local_queue queue{letter.topic, letter.queue};
  const auto later = [=] { self->delayed_send(self, wait_for_queue, end_pull{to.opaque}); };
  if (source == position_origin::start
      && self->state.queues.has_fetched(letter.group, {queue, letter.from}))
    source = position_origin::fetched;
  make_request(self, group, caf::infinite,
               claim_queue{self->state.client, queue, letter.from, source,
                           may_be_push_consumer(self->state, letter.group),
                           letter.history.log_epoch,
                           self->state.queues.moved_from(letter.group, queue)})
    .then(
      [=](const queue_claimed& answer) {
        if (!answer.is_granted) return later();
        if (answer.resume_at != no_offset) {
          self->state.queues.note_rewind(letter.group, {queue, answer.resume_at});
          return take_move(self, {letter.group, {{queue, answer.resume_at}}});
        }
        self->state.queues.granted(letter.group, queue, self->clock().now());
        start_pull(self, letter, to);
      },
      [=](const caf::error&) { // the group's actor has ended, or this client's standby
        rejoin(self, letter.group);
        later();
      });
}

/// The client's last heartbeat may have reached a slave. The group can move a member that joins,
/// which ends this pull before it has repeated or skipped anything.
void join_and_pull(session_pointer self, const pull_messages& letter, bool claims,
                   position_origin source, const request_context& to) {
  rejoin(self, letter.group, [=] {
    const auto& session = self->state;
    if (!session.pulls.contains(to.opaque)) return;
    const auto group = session.groups.find(letter.group);
    if (claims && group != session.groups.end())
      return claim_and_pull(self, group->second, letter, source, to);
    start_pull(self, letter, to);
  });
}

} // namespace

remoting::answer broker_session_state::held_pull::moved_to(pulled_messages result,
                                                           client_queues& of_client) const {
  if (!keeps_saved_offset) return answer_of(result);
  of_client.note_unsaved_move(group, {queue, from});
  result.status = pull_status::no_matched_message;
  return answer_of(result);
}

remoting::answer broker_session_state::held_pull::moved_to(queue_offset next,
                                                           client_queues& of_client) const {
  return moved_to({pull_status::offset_illegal, next, next, next, 0, {}}, of_client);
}

void take_pull(session_pointer self, const command& request, const request_context& to) {
  auto& session = self->state;
  auto pull = read_pull(request);
  if (!pull) return refuse(self, to, pull.error());
  if (!is_permitted(self, to, pull->letter)) return; // it may be served from what was read ahead
  auto filter = filter_of(session, *pull);
  auto& letter = pull->letter;
  const local_queue queue{letter.topic, letter.queue};
  const auto member = session.consumers.find(letter.group);
  if (!filter
      || (member != session.consumers.end()
          && member->second.filters.is_outdated(*pull, self->clock().now()))) {
    if (!filter && !awaits_heartbeat(self)) return refuse(self, to, filter.error());
    session.pulls[to.opaque] = {letter.group, queue, letter.from, to};
    return self->delayed_send(self, wait_for_heartbeat, end_pull{to.opaque});
  }
  letter.client = session.client;
  letter.suspend = suspend_of(to, letter.suspend);
  letter.filter = std::move(*filter);
  const bool broadcasts =
    member != session.consumers.end() && member->second.model == message_model::broadcasting;
  // Apache checks consumeBroadcastEnable only here, and mqadmin turns it off by default. A push
  // consumer may keep an order, which a replica that serves no groups learns only from this.
  letter.broadcasting = broadcasts && (!pull->has_filter || member->second.style.is_push());
  broker_session_state::held_pull held{letter.group, queue, letter.from, to};
  held.keeps_saved_offset =
    broadcasts && member->second.style.is_push() && !traits_of(request).saves_corrected_offset;
  if (const auto next = session.queues.redirect(letter.group, queue, letter.from)) {
    if (broadcasts) session.queues.end_move(letter.group, queue);
    return answer(self, to, held.moved_to(*next, session.queues));
  }
  if (const auto most = session.parts->facts.pull_count_max; most > 0)
    letter.count_max = std::min(letter.count_max, most);
  const bool is_member = pulls_as_member(session, letter.group, letter.topic);
  // The next pull renews the claim, which may be a quarter of its lifetime old already.
  if (is_member && !broadcasts)
    letter.suspend = std::min(letter.suspend, session.parts->facts.claim_lifetime / 2);
  const auto source = note_source(session, *pull, is_member);
  // An offset beyond the pull's own is from before the client was moved back.
  if (const queue_position position{queue, pull->committed};
      pull->committed != no_offset && pull->committed <= letter.from
      && session.queues.may_commit_again(letter.group, position, self->clock().now(),
                                         to.via != nullptr))
    commit(self, to, letter.group, position);
  letter.history = session.queues.history_at(letter.group, queue, letter.from);
  held.is_long_poll = letter.suspend > 0ms;
  session.pulls[to.opaque] = std::move(held);
  const auto group = session.groups.find(letter.group);
  if (group == session.groups.end()) return join_and_pull(self, letter, is_member, source, to);
  if (!is_member) return start_pull(self, letter, to);
  if (!is_carried_position(source) && !(broadcasts && is_start_position(source))
      && session.queues.pull(letter.group, queue, self->clock().now(),
                             session.parts->facts.claim_lifetime))
    return start_pull(self, letter, to);
  claim_and_pull(self, group->second, std::move(letter), source, to);
}

void stand_by(session_pointer self, const group_name& group) {
  self->state.queues.doubt(group);
  self->state.move.note_replaced(self);
  if (!self->state.is_forwarded) doubt_membership(self, group, {});
  end_pulls_if(self, [&](const auto& pull) { return pull.group == group; });
}

void choose_anew(session_pointer self, const members_changed& news) {
  auto& session = self->state;
  const auto& group = news.group;
  session.groups[group] = caf::actor_cast<choosing_group>(self->current_sender());
  if (session.is_forwarded) self->send(session.groups[group], member_forwarded{});
  session.queues.doubt(group);
  if (news.is_for_client
      && session.output.ask(remoting::request_code::members_changed,
                            {{"consumerGroup", group.value}}))
    self->send(self, send_output{});
  self->delayed_send(self, client_queues::time_to_choose, ask_for_pulls{group});
  self->delayed_send(self, client_queues::time_to_choose + client_queues::time_to_pull,
                     leave_unused{group});
}

void end_held(session_pointer self, std::int32_t opaque) {
  auto& pulls = self->state.pulls;
  const auto found = pulls.find(opaque);
  if (found == pulls.end()) return;
  const auto held = pulls.extract(found);
  const auto from = held.mapped().from;
  answer(self, held.mapped().to, answer_of({pull_status::no_new_message, from, from, from, 0, {}}));
}

void end_pulls_if(session_pointer self,
                  const std::function<bool(const broker_session_state::held_pull&)>& is_chosen) {
  std::vector<std::int32_t> held;
  for (const auto& [opaque, pull] : self->state.pulls)
    if (is_chosen(pull)) held.push_back(opaque);
  for (const auto opaque : held)
    end_held(self, opaque);
}

void end_long_polls(session_pointer self, const group_name& group) {
  end_pulls_if(self, [&](const auto& pull) { return pull.group == group && pull.is_long_poll; });
}

void forget_old_messages(session_pointer self) {
  auto& session = self->state;
  session.ahead.forget_old(self->clock().now());
  session.is_forgetting = !session.ahead.empty();
  if (session.is_forgetting) self->delayed_send(self, read_ahead::kept_for, forget_ahead{});
}

void leave_unused_queues(session_pointer self, const group_name& group) {
  auto& session = self->state;
  const auto is_waiting = [&](const local_queue& queue) {
    return std::ranges::any_of(session.pulls, [&](const auto& one) {
      return one.second.group == group && one.second.queue == queue;
    });
  };
  release_queues letter{group, session.client, {}};
  for (const auto& queue : session.queues.take_unused(group, self->clock().now(), is_waiting))
    letter.queues.push_back({queue, no_offset});
  const auto member = session.consumers.find(group);
  if (!letter.queues.empty())
    session.broker.notify(member == session.consumers.end() ? session.user : member->second.user,
                          std::move(letter));
}

} // namespace cafmq::gateway
