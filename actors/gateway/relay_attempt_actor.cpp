#include <cassert>
#include <utility>

#include "actors/gateway/relay_link_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/expensive_checks.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::int32_t key_lookup_max = 64;

/// The waiting messages with one id, in its topic and in others.
struct key_uses {
  int own = 0;
  int others = 0;
  bool is_complete = false; ///< the lookup has left none out

  bool is_unambiguous() const { return own > 0 && others == 0 && is_complete; }
};

key_uses uses_of(const found_messages& found, const std::string& unique_key,
                 const topic_name& topic) {
  key_uses uses{.is_complete =
                  found.count < key_lookup_max && found.records.size() < key_query_bytes_max};
  for_each_record(found.records.span(), [&](const record_view& record) {
    const auto name = own_topic_of(record.properties);
    if (!name.empty() && find_property(record.properties, property::unique_key) == unique_key)
      ++(name == topic.value ? uses.own : uses.others);
  });
  return uses;
}

} // namespace

relay_attempt::state::~state() { link->unanswered_bytes -= bytes; }

const broker_port& relay_attempt::port() const { return state_->link->port; }
const session_facts& relay_attempt::facts() const { return state_->link->facts; }

bool relay_attempt::succeed() const { return state_->relay->requests_.erase(state_->request) > 0; }

void relay_attempt::operator()(const caf::error& why) const {
  state_->relay->fail_try(state_->request, state_->number, why);
}

void relay_attempt::send(
  translated_send prepared,
  std::function<void(const send_receipt&, const sent_messages&)> done) const {
  if (is_repeated()) mark_repeated(prepared);
  state_->link->sends.submit(who(), std::move(prepared), {*this, std::move(done)});
}

void relay_attempt::settle(const settle_popped& request, on_reply<popped_settled> done) const {
  assert(!request.receipts.empty());
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(request.receipts, [&](const auto& one) {
    return one.queue.topic == request.receipts.front().queue.topic;
  }));
  auto& link = *state_->link;
  if (link.acks && request.outcome == pop_outcome::done && port().permits(who(), request))
    return link.acks->add(request, {*this, std::move(done)});
  link.flush_acks(); // earlier ones stay ahead
  port().request(who(), request, std::move(done), *this);
}

/// An invalid receipt must not fail the other calls of its run.
void relay_link::flush_acks() {
  using run = gathered_acks<ack_ticket>::run;
  if (!acks) return;
  for (auto& some : acks->take()) {
    const auto sent = std::make_shared<const run>(std::move(some));
    const auto share = [sent](const popped_settled& result) {
      for (const auto& one : sent->members)
        one.to.done(run::result_of(one, result));
    };
    const auto split = [this, sent](const caf::error& why) {
      for (const auto& one : sent->members)
        if (const auto& [attempt, done] = one.to;
            sent->members.size() == 1 || has_unknown_outcome(why))
          attempt(why);
        else
          port.request(attempt.who(), sent->request_of(one), done, attempt);
    };
    port.request(principal::unrestricted(), sent->request, share, split);
  }
}

/// For a broker that looks the key up in all topics: each waiting message with it must be of
/// `topic`.
void relay_attempt::confirm_topic(std::string_view waiting_topic, const std::string& unique_key,
                                  const topic_name& topic, const on_reply<bool>& done) const {
  const auto confirm = [=](const found_messages& found) {
    done(uses_of(found, unique_key, topic).is_unambiguous());
  };
  port().request(principal::unrestricted(),
                 query_messages{{std::string{waiting_topic}}, unique_key, key_lookup_max}, confirm,
                 *this);
}

/// A broker in another process is not told which topic its client may decide for. It goes by the
/// offset of the half message, which only the key index can replace once retention has removed it.
void relay_attempt::confirm_half(const transaction_decision& decision, const topic_name& topic,
                                 const on_reply<bool>& done) const {
  if (state_->link->is_local || !who().has_policies()) return done(true);
  const auto use_index = [=, attempt = *this](const caf::error&) {
    attempt.confirm_topic(half_topic, decision.unique_key, topic, done);
  };
  const auto confirm = [=](const pulled_messages& pulled) {
    const auto found = check_record(pulled.records.span());
    if (found.kind != record_kind::valid || found.record.offset != without_mark(decision.half))
      return use_index({});
    done(own_topic_of(found.record.properties) == topic.value);
  };
  pull_messages pull;
  pull.group.value = tools_group;
  pull.topic.value = half_topic;
  pull.queue = {0};
  pull.from = without_mark(decision.half);
  pull.count_max = 1;
  port().request(principal::unrestricted(), std::move(pull), confirm, use_index);
}

void relay_attempt::end_transaction(const topic_name& topic, const group_name& group,
                                    const transaction_decision& decision, log_position origin,
                                    const on_reply<transactions_ended>& done) const {
  if (const auto why = port().authorize(who(), decide_transaction{topic})) return (*this)(why);
  const auto look = [done, key = decision.unique_key](const found_messages& found) {
    auto end = transaction_end::gone;
    for_each_record(found.records.span(), [&](const record_view& record) {
      if (find_property(record.properties, "TRAN_MSG") == "true"
          && find_property(record.properties, property::unique_key) == key)
        end = transaction_end::committed;
    });
    done({{end}});
  };
  // A broker soon forgets how a transaction has ended, but a committed message is in its topic.
  const auto ended = [=, attempt = *this](const transactions_ended& result) {
    if (result.ends.empty() || result.ends.front() != transaction_end::gone) return done(result);
    attempt.port().request(principal::unrestricted(), query_messages{topic, decision.unique_key},
                           look, attempt);
  };
  confirm_half(decision, topic, [=, attempt = *this](bool is_own) {
    if (!is_own) return ended({{transaction_end::gone}});
    attempt.port().request(attempt.who(), end_transactions{group, {decision, origin_entry(origin)}},
                           ended, attempt);
  });
}

void relay_attempt::recall(const recall_message& wanted,
                           const on_reply<message_recalled>& done) const {
  if (const auto why = port().authorize(who(), wanted)) return (*this)(why);
  if (state_->link->is_local) return port().request(who(), wanted, done, *this);
  const auto recall_found = [=, attempt = *this](const found_messages& found) {
    const auto uses = uses_of(found, wanted.unique_key, wanted.topic);
    if (uses.own == 0 && uses.is_complete)
      return attempt(make_error(errc::message_not_found, "no message of topic " + wanted.topic.value
                                                           + " is scheduled under the id "
                                                           + wanted.unique_key));
    attempt.port().request(attempt.who(), wanted, done, attempt);
  };
  port().request(principal::unrestricted(),
                 query_messages{{std::string{timer_topic}}, wanted.unique_key, key_lookup_max},
                 recall_found, *this);
}

void relay_attempt::join(const join_consumer_group& member,
                         const on_reply<group_settings>& done) const {
  const auto read = [done, group = member.group, attempt = *this](const group_joined&) {
    attempt.port().consumer_settings(attempt.who(), group, done, attempt);
  };
  port().request(who(), member, read, *this);
}

void relay_attempt::join(const join_producer_group& member,
                         const on_reply<std::int32_t>& done) const {
  const auto joined = [done, link = state_->link](const group_joined&) {
    done(link->terms->body_bytes_max);
  };
  port().request(who(), member, joined, *this);
}

} // namespace cafmq::gateway
