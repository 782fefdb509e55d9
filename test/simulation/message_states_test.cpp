#include <algorithm>
#include <array>
#include <cstdlib>
#include <doctest/doctest.h>
#include <format>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/store/store_view.hpp"
#include "actors/support/log_redirection.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "messages/names.hpp"
#include "runtime/admin/dead_letter_questions.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/life_questions.hpp"
#include "runtime/admin/message_cursor.hpp"
#include "runtime/admin/redelivery.hpp"
#include "runtime/admin/reset_questions.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/play.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/story_message.hpp"
#include "runtime/testing/scenario/virtual/virtual_backend.hpp"

// The functions behind the commands and the console look at a random history twice: while messages
// still wait in every way, and when all is settled. The ledger says what they had to see.

namespace cafmq::scenario::message_states_test {

using namespace std::chrono_literals;
using fact = audit_entry::kind;

const std::array<std::string, 6> groups{"audit", "billing", "mail", "shipping", "slow", "support"};
const topic_name orders{"orders"};

// -- the history ----------------------------------------------------------------------------------

/// The first retry waits 2 s, and the second an hour. Broker a parks an undecided transaction
/// within 20 s, and b keeps it open. Nothing moves from 45 s until the end.
constexpr std::string_view scenario_template = R"({"controllers": 3, "lasts": "60s",
  "brokers": {
    "a": {"mappedFileSizeCommitLog": 4194304, "messageDelayLevel": "1s 1s 2s 1h",
          "transactionTimeOut": 2000, "transactionCheckInterval": 2000, "transactionCheckMax": 6},
    "a-2": {"slaveOf": "a"}, "a-3": {"slaveOf": "a"},
    "b": {"mappedFileSizeCommitLog": 4194304, "messageDelayLevel": "1s 1s 2s 1h",
          "minInSyncReplicas": 1}},
  "topics": {"orders": {"queues": <1..3>}, "reminders": {"brokers": ["b"]}, "copies": {}},
  "clients": {
    "tiny": {"sends": "orders", "every": "<40..90>ms", "messages": 150, "size": 10, "tags": 3,
             "numbered": true},
    "medium": {"sends": "orders", "every": "600ms", "messages": 20, "size": <100..30000>, "tags": 2},
    "huge": {"sends": "orders", "every": "<1..9>s", "messages": 2, "size": 1048576,
             "settings": {"compressMsgBodyOverHowmuch": 2000000}},
    "soon": {"sends": "orders", "every": "600ms", "messages": 20, "delay": "<1001..4999>ms"},
    "late": {"sends": "orders", "every": "600ms", "messages": 20, "delay": "<61..110>m"},
    "level": {"sends": "orders", "every": "1s", "messages": 10, "delayLevel": 4},
    "paying": {"sends": "orders", "every": "300ms", "messages": 40, "transactions": true},
    "unsure": {"sends": "orders", "every": "40ms", "messages": 320, "transactions": true,
               "undecided": true},
    "bulk": {"sends": "reminders", "every": "2ms", "messages": 4200, "delay": "100m"},
    "same": {"sends": "copies", "every": "40ms", "messages": 300, "reusesId": true},
    "audit-1": {"consumes": "orders", "group": "audit"},
    "billing-1..2": {"consumes": "orders", "group": "billing", "failsEvery": <3..7>,
                     "rejectsEvery": 2, "settings": {"maxReconsumeTimes": 1}},
    "mail-1": {"consumes": "orders", "group": "mail", "pops": "5s", "failsEvery": <3..7>,
               "rejectsEvery": <5..12>},
    "shipping-1": {"consumes": "orders", "group": "shipping", "tags": "t0 || t1",
                   "rejectsEvery": <2..6>, "settings": {"maxReconsumeTimes": 2}},
    "slow-1": {"consumes": "orders", "group": "slow", "pops": "4m", "takes": "<250..400>ms"},
    "support-1": {"consumes": "orders", "group": "support", "filter": "number > <20..120>",
                  "rejectsEvery": <2..6>, "settings": {"maxReconsumeTimes": 0}}},
  "steps": [
    {"at": "<1000..9000>ms", "stop": "audit-1"},
    {"at": "<1000..9000>ms", "<fault>": "master of a", "for": "<5..7>s"},
    {"at": "<19000..22000>ms", "<fault>": "master of a", "for": "5s"},
    {"at": "32s", "recall": "late"}, {"at": "35s", "resend": "billing"},
    {"at": "36s", "stop": "support-1"}, {"at": "38s", "resend": "support"},
    {"at": "<39000..41000>ms", "kill": "slow-1"}]})";

/// Chooses a value for each `<LOW..HIGH>` and `<fault>`.
std::string random_scenario(std::uint64_t seed) {
  constexpr std::array faults{"kill", "powerCut", "freeze", "isolate"};
  std::mt19937_64 random{seed};
  std::string text{scenario_template};
  for (auto at = text.find('<'); at != text.npos; at = text.find('<')) {
    const auto choice = text.substr(at + 1, text.find('>', at) - at - 1);
    std::string chosen = faults.at(random() % faults.size());
    if (choice != "fault") {
      const auto low = std::stoul(choice), high = std::stoul(choice.substr(choice.find("..") + 2));
      chosen = std::to_string(low + random() % (high - low + 1));
    }
    text.replace(at, choice.size() + 2, chosen);
  }
  return text;
}

// -- what the tools show --------------------------------------------------------------------------

struct listed_row {
  std::string name;
  message_place place{};
  std::size_t body_bytes = 0;
  wall_time_ms stored = 0;
};

struct paged_list {
  std::vector<listed_row> rows;
  int pages = 0;
  bool is_whole = false;
  std::optional<std::int64_t> count; ///< as another request gives it
};

struct shown_state {
  send_state state = send_state::unknown;
  std::string detail{};
  std::map<std::string, message_mark> groups{};
};

struct observation {
  story_time at{0};
  bool is_settled = false;
  std::map<std::string, shown_state> states{}; ///< by message
  std::map<std::string, paged_list> lists{};
  std::int64_t audit_lag = 0;
};

listed_row row_of(const received_message& one) {
  return {message_of(one.body()),
          {std::string{one.queue_topic()}, one.broker(), one.queue_id(), one.queue_offset()},
          one.body().size(),
          one.store_timestamp()};
}

using page_reader = std::function<page_end(const std::string&, const message_cursor::visitor&)>;

/// As the console does it: each page has only the position of the one before it.
paged_list read_pages(const page_reader& read) {
  paged_list list;
  page_end end;
  do {
    end =
      read(end.next, [&](const listed_message& one) { list.rows.push_back(row_of(one.message)); });
    ++list.pages;
  } while (!end.is_last());
  list.is_whole = end.is_whole();
  return list;
}

paged_list list_messages(const cluster_questions& cluster, const message_query& query) {
  return read_pages([&](const std::string& position, const message_cursor::visitor& visit) {
    return message_cursor{cluster, query, position}.read(interactive_page, visit);
  });
}

paged_list list_transactions_of(const cluster_questions& cluster, bool is_parked) {
  std::int64_t total = 0;
  auto list = read_pages([&](const std::string& position, const message_cursor::visitor& visit) {
    const auto page = administration::visit_transactions(
      cluster, {is_parked, position, interactive_page},
      [&](const waiting_transaction& one) { visit({one.message}); });
    total = page.total;
    return page.end;
  });
  list.count = total;
  return list;
}

paged_list list_dead_letters(const cluster_questions& cluster, const std::string& group) {
  const auto index = administration::index_dead_letters(cluster, {group});
  auto list = read_pages([&](const std::string& position, const message_cursor::visitor& visit) {
    return index.read(cluster, index.query(false), interactive_page, visit, position);
  });
  list.count = 0;
  for (const auto& one : administration::dead_letter_counts(cluster).groups)
    if (one.group.value == group) list.count = one.waiting;
  return list;
}

void observe_lists(const cluster_questions& cluster, observation& seen) {
  const auto is_first_delivery = [](const received_message& one) {
    return one.reconsume_times() == 0;
  };
  const std::map<std::string, message_query> queries{
    {"oldest first", {.topic = orders}},
    {"newest first", {.topic = orders, .order = list_order::newest_first}},
    {"by tag", {.topic = orders, .tags = "t1"}},
    {"by SQL", {.topic = orders, .sql = "number < 120"}},
    {"by text", {.topic = orders, .text = "medium 1"}},
    {"by key", {.topic = {"copies"}, .key = std::string(unique_key_length, 'A')}},
    {"scheduled", {.topic = {}, .due = time_range{}, .accepts = is_first_delivery}},
    {"retries", {.topic = retry_topic_of({"shipping"}), .due = time_range{}}}};
  for (const auto& [name, query] : queries)
    seen.lists[name] = list_messages(cluster, query);
  auto& scheduled = seen.lists["scheduled"].count = 0;
  auto& retries = seen.lists["retries"].count = 0;
  for (const auto& master : cluster.masters()) {
    const auto status = cluster.ask_broker<broker_status>(master, get_broker_status{});
    *scheduled += status.scheduled;
    *retries += status.scheduled_retries;
  }
  seen.lists["open"] = list_transactions_of(cluster, false);
  seen.lists["parked"] = list_transactions_of(cluster, true);
  for (const std::string group : {"billing", "mail", "support"})
    seen.lists["dead in " + group] = list_dead_letters(cluster, group);
  seen.audit_lag = administration::describe_group(cluster, {"audit"}).lag();
}

shown_state trace_message(const cluster_questions& cluster, const std::string& id) {
  try {
    const auto life = administration::life_of(cluster, id, orders);
    shown_state shown{life.state, life.detail};
    for (const auto& mark : life.groups)
      shown.groups[mark.group.value] = mark;
    return shown;
  } catch (const refused& end) {
    return {send_state::unknown, end.why.sentence};
  }
}

class observed_backend : public virtual_backend {
public:
  using virtual_backend::virtual_backend;

  caf::error repair() override {
    look_before_repair();
    return virtual_backend::repair();
  }

  virtual void look_before_repair() { before_repair = observe(false); }

  observation observe(bool is_settled) {
    observation seen{now(), is_settled};
    const auto ids = ids_in_stores();
    run_tool([&](const cluster_questions& asked) {
      observe_lists(asked, seen);
      for (const auto& [name, id] : ids)
        if (is_traced(name, is_settled)) seen.states[name] = trace_message(asked, id);
    });
    return seen;
  }

  void run_tool(const std::function<void(const cluster_questions&)>& tool) {
    const log::redirection logging{log()};
    if (!port_) port_ = std::make_shared<simulation::simulated_port>(cluster());
    std::string refusal;
    const auto task = port_->start([&] {
      try {
        tool(cluster_questions{port_});
      } catch (const refused& end) {
        refusal = end.why.sentence;
      }
    });
    REQUIRE(cluster().system.advance_until(
      [&] { return simulation::simulated_port::has_ended(*task); }, 2min));
    REQUIRE(refusal == "");
  }

  /// By message. The history has no ids.
  std::map<std::string, std::string> ids_in_stores() {
    std::map<std::string, std::string> ids;
    for (const auto* broker : {"a", "b"}) {
      const auto store = cluster().stored(master_of(broker));
      for (const auto& queue : store->queues()) {
        std::vector<queue_offset> offsets;
        const auto bounds = store->offsets(queue);
        for (auto at = bounds.min; at < bounds.max; at = at + 1)
          offsets.push_back(at);
        store->read_records(queue, offsets, [&](const record_view& record) {
          ids.emplace(message_of(record), find_property(record.properties, property::unique_key));
        });
      }
    }
    return ids;
  }

  observation before_repair;

private:
  /// A trace takes a hundred requests.
  bool is_traced(const std::string& name, bool is_settled) const {
    const auto sender = name.substr(0, name.find(' '));
    if (sender == "bulk" || sender == "same"
        || std::ranges::count(played().clients, sender, &client_role::name) == 0)
      return false;
    const auto number = number_of(name);
    if (sender == "unsure") return number % 31 == 0;
    return number % 13 < (is_settled ? 2 : sender == "tiny" ? 4 : 13);
  }

  std::shared_ptr<simulation::simulated_port> port_;
};

// -- what the ledger says -------------------------------------------------------------------------

const char* text_of(send_state state) {
  return std::array{"stored", "scheduled", "recalled",    "open",
                    "parked", "committed", "rolled back", "unknown"}
    .at(static_cast<std::size_t>(state));
}

const char* text_of(message_state state) {
  return std::array{"waiting", "consumed", "retried",   "dead",   "filtered", "other lane",
                    "passed",  "skipped",  "in flight", "resent", "unknown"}
    .at(static_cast<std::size_t>(state));
}

/// Compares one observation with the ledger.
class comparison {
public:
  comparison(const evidence& history, const std::vector<ledger_entry>& ledger,
             const observation& seen)
      : history_(history), seen_(seen) {
    for (const auto& one : ledger)
      entries_[{one.message.name, one.group.group}] = &one;
    for (const auto& one : history.messages)
      messages_[one.name] = &one;
    for (const auto& [name, shown] : seen.states)
      compare_state(*messages_.at(name), shown);
    compare_topics();
    compare_pending();
    compare_lag();
  }

  std::vector<std::string> differences;
  std::set<std::string> confirmed; ///< the states that were the only right ones, and were shown

private:
  using message_test = std::function<bool(const message_fate&)>;

  const ledger_entry* entry_of(const message_fate& message, std::string_view group) const {
    const auto found = entries_.find({message.name, group});
    return found == entries_.end() ? nullptr : found->second;
  }

  /// Else a send was in doubt, and the history does not show whether it was stored.
  static bool is_known(const message_fate& message) {
    return message.first(fact::recall_unknown) == nullptr
           && (message.has_send_ok() || message.copies > 0
               || message.outcome == send_outcome::refused);
  }

  /// nullopt: it was not stored.
  std::optional<send_state> expected_state(const message_fate& message) const {
    if (message.outcome == send_outcome::refused) return std::nullopt;
    const auto& role = history_.role_of(message);
    const auto* entry = entry_of(message, "audit"); // it subscribes to all orders
    if (entry != nullptr && entry->result == disposition::recalled) return send_state::recalled;
    if (entry != nullptr && entry->result == disposition::rolled_back)
      return send_state::rolled_back;
    if (role.is_undecided)
      return (seen_.is_settled ? message.first(fact::parked) != nullptr
                               : history_.broker_of(message) == "a")
               ? send_state::parked
               : send_state::open;
    if (role.transactions) return send_state::committed;
    const bool waits_long = role.delay_level > 0 || role.delay > 1h;
    return waits_long && !seen_.is_settled ? send_state::scheduled : send_state::stored;
  }

  bool is_in_topic(const message_fate& message, std::string_view topic = "orders") const {
    const auto state = expected_state(message);
    return history_.role_of(message).topic == topic
           && (state == send_state::stored || state == send_state::committed);
  }

  /// What the group has done with it until the observation, and whether it got it later.
  std::set<message_state> expected_marks(const message_fate& message,
                                         std::string_view group) const {
    const auto* entry = entry_of(message, group);
    if (entry == nullptr) return {message_state::filtered};
    const auto later = std::ranges::upper_bound(entry->deliveries, seen_.at, {}, &event::at);
    if (later == entry->deliveries.end())
      return {entry->result == disposition::consumed        ? message_state::consumed
              : entry->result == disposition::dead_lettered ? message_state::given_up
                                                            : message_state::passed};
    const auto* last = later == entry->deliveries.begin() ? nullptr : *std::prev(later);
    for (const auto* one : entry->audit)
      if (one->what == fact::resent && last != nullptr && one->at >= last->at)
        return {message_state::resent};
    if (last != nullptr && last->what == happening::begun) return {message_state::in_flight};
    if (last != nullptr && last->what == happening::failed) return {message_state::comes_again};
    // A fault can take the response of a pop, or its acknowledgement.
    if (entry->member().pops > 0s) return {message_state::waits, message_state::in_flight};
    return {message_state::waits};
  }

  void differ(std::string_view subject, const std::string& text) {
    differences.push_back(std::string{subject} + ": " + text);
  }

  void compare_state(const message_fate& message, const shown_state& shown) {
    if (!is_known(message)) return;
    const auto state = expected_state(message).value_or(send_state::unknown);
    if (shown.state != state)
      return differ(message.name, std::string{text_of(shown.state)} + ", not " + text_of(state)
                                    + "; " + shown.detail);
    confirmed.insert(text_of(state));
    if (shown.groups.size() != (is_in_topic(message) ? groups.size() : 0))
      return differ(message.name, "has " + std::to_string(shown.groups.size()) + " groups");
    for (const auto& [group, mark] : shown.groups) {
      const auto expected = expected_marks(message, group);
      if (!expected.contains(mark.state))
        differ(message.name, std::string{text_of(mark.state)} + " in " + group + ", not "
                               + text_of(*expected.begin()) + "; " + mark.detail);
      else if (expected.size() == 1)
        confirmed.insert(text_of(mark.state));
    }
  }

  void compare_list(const std::string& title, const message_test& belongs) {
    const auto& list = seen_.lists.at(title);
    if (!list.is_whole) differ(title, "is not whole");
    if (list.count && *list.count != std::ssize(list.rows))
      differ(title, std::to_string(list.rows.size()) + " are listed, and "
                      + std::to_string(*list.count) + " counted");
    std::set<std::string_view> names;
    std::set<message_place> places;
    for (const auto& row : list.rows) {
      names.insert(row.name);
      if (!places.insert(row.place).second) differ(title, "repeats a record of " + row.name);
      const auto& message = *messages_.at(row.name);
      const std::string sender{history_.processes[message.sender]};
      if (row.body_bytes
          != message_body(sender, number_of(row.name), history_.role_of(message).body_bytes).size())
        differ(title, "has another body for " + row.name);
    }
    for (const auto& message : history_.messages)
      if (is_known(message) && belongs(message) != names.contains(message.name))
        differ(title, (belongs(message) ? "lacks " : "has ") + std::string{message.name});
  }

  void compare_topics() {
    const auto in_orders = [this](const message_test& matches) {
      return [=, this](const message_fate& one) { return is_in_topic(one) && matches(one); };
    };
    for (const std::string title : {"oldest first", "newest first"}) {
      compare_list(title, [this](const message_fate& one) { return is_in_topic(one); });
      auto rows = seen_.lists.at(title).rows;
      if (title == "newest first") std::ranges::reverse(rows);
      if (!std::ranges::is_sorted(rows, {}, &listed_row::stored)) differ(title, "is not sorted");
    }
    compare_list("by tag", in_orders([this](const message_fate& one) {
                   return tag_of(history_.role_of(one), number_of(one.name)) == "t1";
                 }));
    compare_list("by SQL", in_orders([this](const message_fate& one) {
                   return history_.role_of(one).numbered && number_of(one.name) < 120;
                 }));
    compare_list("by text", in_orders([](const message_fate& one) {
                   return one.name.starts_with("medium 1");
                 }));
    compare_list("by key", [this](const message_fate& one) { return is_in_topic(one, "copies"); });
    if (!seen_.is_settled) return;
    std::map<message_place, std::string> listed, stored;
    for (const auto* title : {"oldest first", "by key"})
      for (const auto& row : seen_.lists.at(title).rows)
        listed[row.place] = row.name;
    for (const auto& one : history_.run.end.messages)
      if (one.place.topic == "orders" || one.place.topic == "copies")
        stored[one.place] = one.message;
    if (listed != stored) differ("the topics", "are not listed as the queues have them");
  }

  void compare_pending() {
    for (const auto state : {send_state::scheduled, send_state::open, send_state::parked})
      compare_list(text_of(state),
                   [=, this](const message_fate& one) { return expected_state(one) == state; });
    const auto is_marked = [this](const std::string& group, message_state state) {
      return [=, this](const message_fate& one) {
        return is_in_topic(one) && expected_marks(one, group) == std::set{state};
      };
    };
    compare_list("retries", is_marked("shipping", message_state::comes_again));
    for (const std::string group : {"billing", "mail", "support"})
      compare_list("dead in " + group, is_marked(group, message_state::given_up));
  }

  void compare_lag() {
    std::int64_t lag = 0;
    for (const auto& one : history_.messages)
      if (one.copies > 0 && is_in_topic(one)
          && expected_marks(one, "audit") == std::set{message_state::waits})
        lag += one.copies;
    if (lag != seen_.audit_lag)
      differ("the lag", std::to_string(seen_.audit_lag) + ", not " + std::to_string(lag));
  }

  const evidence& history_;
  const observation& seen_;
  std::map<std::pair<std::string_view, std::string_view>, const ledger_entry*> entries_;
  std::map<std::string_view, const message_fate*> messages_;
};

// -- the test -------------------------------------------------------------------------------------

std::string first_lines(const std::vector<std::string>& lines) {
  std::string text;
  for (std::size_t i = 0; i < std::min<std::size_t>(lines.size(), 40); ++i)
    (text += "\n") += lines[i];
  return text;
}

/// The comparison notices one wrong state, row or count.
void check_sensitivity(const evidence& history, const std::vector<ledger_entry>& ledger,
                       const observation& seen) {
  const auto differs = [&](const std::function<void(observation&)>& falsify) {
    auto wrong = seen;
    falsify(wrong);
    return !comparison{history, ledger, wrong}.differences.empty();
  };
  CHECK(
    differs([](observation& wrong) { wrong.states.at("late 1").state = send_state::scheduled; }));
  CHECK(differs([](observation& wrong) {
    wrong.states.at("tiny 0").groups["billing"].state = message_state::consumed;
  }));
  CHECK(differs([](observation& wrong) { ++*wrong.lists.at("dead in billing").count; }));
  CHECK(differs([](observation& wrong) { wrong.lists.at("by key").rows.resize(64); }));
  CHECK(differs([](observation& wrong) { --wrong.audit_lag; }));
}

/// Without b, nothing on it counts as absent.
void check_missing_broker(observed_backend& backend, const observation& seen) {
  const auto& rows = seen.lists.at("oldest first").rows;
  const auto is_on_b = [](const listed_row& one) { return one.place.broker == "b"; };
  const auto id = backend.ids_in_stores().at(std::ranges::find_if(rows, is_on_b)->name);
  backend.cluster().kill("b");
  backend.pass_until(backend.now() + 1s);
  paged_list list;
  shown_state shown;
  dead_letter_overview dead;
  backend.run_tool([&](const cluster_questions& cluster) {
    list = list_messages(cluster, {.topic = orders});
    shown = trace_message(cluster, id);
    dead = administration::dead_letter_counts(cluster);
  });
  CHECK_FALSE(list.is_whole);
  CHECK(std::ssize(list.rows) == std::ssize(rows) - std::ranges::count_if(rows, is_on_b));
  CHECK(shown.state == send_state::unknown);
  CHECK(shown.detail.contains("broker b"));
  CHECK(dead.unreachable.size() == 1);
}

void note_coverage(const observation& seen, std::set<std::string>& covered) {
  for (const auto& [title, list] : seen.lists) {
    if (list.pages > 1 && std::ssize(list.rows) > interactive_page.count)
      covered.insert("pages of " + title);
    for (const auto& row : list.rows)
      if (row.body_bytes == 10 || row.body_bytes == 1 << 20)
        covered.insert(std::to_string(row.body_bytes) + " bytes");
  }
}

TEST_CASE("message states: states, counts and lists agree with the ledger of a random history") {
  std::set<std::string> covered;
  const auto* more = std::getenv("CAFMQ_SEEDS"); // to search for longer
  const auto seeds = more != nullptr ? std::strtoull(more, nullptr, 10) : 2;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    const auto read = read_story(random_scenario(seed), "random");
    REQUIRE(to_lines(read.faults) == "");
    observed_backend backend{seed};
    const auto played = play(read.what, backend);
    REQUIRE_MESSAGE(played, sentence(played.error()));
    for (const auto& one : played->verdicts)
      REQUIRE_MESSAGE(one.is_kept, one.promise, ": ", one.detail);
    CHECK(std::ranges::any_of(played->run.events, [](const event& one) {
      return one.what == happening::leads && one.who.starts_with("a-");
    }));
    const evidence history{played->as_played, played->run};
    const auto ledger = make_ledger(history);
    const auto settled = backend.observe(true);
    for (const auto* seen : {&std::as_const(backend.before_repair), &settled}) {
      CAPTURE(seen->is_settled);
      comparison result{history, ledger, *seen};
      CHECK_MESSAGE(result.differences.size() == 0, first_lines(result.differences));
      covered.merge(result.confirmed);
      note_coverage(*seen, covered);
    }
    if (seed == 1) check_sensitivity(history, ledger, backend.before_repair);
    check_missing_broker(backend, settled);
  }
  for (const std::string claimed : {"stored",
                                    "scheduled",
                                    "recalled",
                                    "open",
                                    "parked",
                                    "committed",
                                    "rolled back",
                                    "waiting",
                                    "in flight",
                                    "retried",
                                    "dead",
                                    "resent",
                                    "consumed",
                                    "filtered",
                                    "10 bytes",
                                    "1048576 bytes",
                                    "pages of oldest first",
                                    "pages of newest first",
                                    "pages of by SQL",
                                    "pages of by key",
                                    "pages of scheduled",
                                    "pages of open",
                                    "pages of parked",
                                    "pages of dead in billing"})
    CHECK_MESSAGE(covered.contains(claimed), claimed);
}

// -- resets, resends and redeliveries
// --------------------------------------------------------------

/// Each group has a consumer that gives up on every other message, and a fixed one. They stop
/// before `late` sends.
constexpr std::string_view repair_scenario = R"({"controllers": 3, "lasts": "35s",
  "brokers": {"a": {"messageDelayLevel": "1s 1s 1s 1s"}, "a-2": {"slaveOf": "a"}, "a-3": {"slaveOf": "a"}},
  "topics": {"orders": {"queues": 2}},
  "clients": {
    "early": {"sends": "orders", "every": "100ms", "messages": 10},
    "late": {"sends": "orders", "every": "100ms", "messages": 6},
    "billing-broken": {"consumes": "orders", "group": "billing", "rejectsEvery": 2,
                       "settings": {"maxReconsumeTimes": 1}},
    "billing-fixed": {"consumes": "orders", "group": "billing"},
    "mail-broken": {"consumes": "orders", "group": "mail", "pops": "3s", "rejectsEvery": 2},
    "mail-fixed": {"consumes": "orders", "group": "mail", "pops": "3s"}},
  "steps": [
    {"at": "25s", "stop": ["billing-broken", "mail-broken"]},
    {"at": "26s", "start": ["billing-fixed", "mail-fixed"]},
    {"at": "28s", "stop": ["billing-fixed", "mail-fixed"]},
    {"at": "30s", "start": "late"}]})";

/// An operator repairs both groups at random. All consumers are stopped between the steps.
class repaired_backend : public observed_backend {
public:
  /// What the operator's steps imply for one message and group. The ledger has the rest.
  struct repairs {
    bool is_ahead = false;  ///< of the group's offset
    bool is_queued = false; ///< by a resend or a redelivery
    story_time resent_at{0};
    story_time settled_at{0}; ///< its dead letters until then do not wait
  };
  using repair_table = std::map<std::pair<std::string, std::string>, repairs>; ///< by both names

  struct look {
    story_time at;
    std::string after;
    repair_table done;
    std::map<std::string, shown_state> states{};
  };

  explicit repaired_backend(std::uint64_t seed) : observed_backend(seed), choices_(seed) {}

  void look_before_repair() override {
    run_tool([&](const cluster_questions& asked) {
      message_cursor{asked, {.topic = orders}}.read({}, [&](const listed_message& one) {
        messages_[message_of(one.message.body())] = {one.message.msg_id(),
                                                     one.message.queue_offset()};
      });
    });
    for (const auto& group : repaired_groups)
      for (const auto& [name, message] : messages_)
        done_[{name, group}].is_ahead = name.starts_with("late");
    // These steps reach each state, and random ones follow.
    std::string steps = "LsfdFLkFfLdr";
    for (int count = 0; count < 16; ++count)
      steps += "oooFLdsrrbbffk"[choices_() % 14];
    for (const char kind : steps) {
      take_step(kind);
      auto& seen = looks.emplace_back(now(), steps.substr(0, looks.size() + 1), done_);
      run_tool([&](const cluster_questions& asked) {
        for (const auto& [name, message] : messages_)
          seen.states[name] = trace_message(asked, message.id);
      });
    }
  }

  std::vector<look> looks;

private:
  struct stored_order {
    std::string id;
    std::int64_t offset = 0;
  };
  static inline const std::array<std::string, 2> repaired_groups{"billing", "mail"};

  /// Resets to the first (F), the last (L) or any offset (o), also right before a failover (k), or
  /// runs the broken (b) or the fixed consumers (f).
  void take_step(char kind) {
    constexpr std::int64_t queue_length = 8;
    const auto offset = static_cast<std::int64_t>(choices_() % (queue_length + 1));
    switch (kind) {
      case 'F': return reset_to(0);
      case 'L': return reset_to(INT32_MAX);
      case 'o': return reset_to(offset);
      case 'k': reset_to(offset); return fail_over();
      case 'b': return consume("-broken");
      case 'f': return consume("-fixed");
      default: return repair_one(kind);
    }
  }

  void reset_to(std::int64_t offset) {
    run_tool([&](const cluster_questions& asked) {
      for (const auto& group : repaired_groups)
        CHECK(administration::move_group(asked, {group}, orders, {group_target::to::offset, offset},
                                         false)
                .is_complete);
    });
    for (auto& [names, one] : done_)
      one.is_ahead = messages_.at(names.first).offset >= offset;
  }

  void fail_over() {
    const auto master = master_of("a");
    REQUIRE_FALSE(act({.at = now(), .what = deed::kill, .who = {master}}));
    pass_until(now() + 20s);
    CHECK(master_of("a") != master);
    REQUIRE_FALSE(act({.at = now(), .what = deed::start, .who = {master}}));
    pass_until(now() + 20s);
  }

  void consume(const std::string& kind) {
    for (const auto what : {deed::start, deed::stop}) {
      for (const auto& group : repaired_groups)
        REQUIRE_FALSE(act({.at = now(), .what = what, .who = {group + kind}}));
      pass_until(now() + (what == deed::start ? 40s : 5s));
    }
    for (auto& [names, one] : done_)
      one.is_ahead = one.is_queued = false;
  }

  /// Discards (d) or resends (s) the first dead letter's message, or redelivers (r) any. Two
  /// operators do it, who have both chosen before either one sends.
  void repair_one(char kind) {
    const auto any =
      std::next(messages_.begin(), static_cast<std::ptrdiff_t>(choices_() % messages_.size()))
        ->first;
    for (const auto& group : repaired_groups)
      run_tool([&](const cluster_questions& asked) {
        using namespace administration;
        const auto dead = dead_letters(asked, {group}, 1, false, SIZE_MAX);
        if (kind != 'r' && dead.empty()) return;
        const auto name = kind == 'r' ? any : message_of(dead.front().body());
        const message_choice choice{{messages_.at(name).id}};
        const auto chosen =
          kind == 'r'
            ? choose_messages(asked, orders, {group}, choice)
            : choose_dead_letters(asked, index_dead_letters(asked, {group}), choice, kind == 'd');
        redelivery_counts first, second;
        for (auto* counts : {&first, &second})
          for (const auto& [queue, ranges] : chosen.ranges)
            redeliver(asked, {group}, chosen, queue, *counts);
        auto& done = done_.at({name, group});
        CHECK((first.sent > 0) == (kind == 's' || (kind == 'r' && !done.is_queued)));
        CHECK(first.repeats == 0);
        CHECK(second.sent == 0);
        CHECK(second.repeats == first.sent);
        done.is_queued |= kind != 'd';
        if (kind == 's') done.resent_at = now();
        if (kind != 'r') done.settled_at = now();
      });
  }

  std::mt19937_64 choices_;
  std::map<std::string, stored_order> messages_;
  repair_table done_;
};

struct expected_repair {
  message_state state = message_state::skipped;
  bool has_dead_letter = false;
  std::string label = "skipped";
};

/// When the consumers have stopped, each message that has failed is a dead letter.
expected_repair expected_after(const repaired_backend::repairs& done, const ledger_entry& entry,
                               story_time at) {
  expected_repair result;
  const event* last = nullptr;
  bool has_failed = false;
  for (const auto* one : entry.deliveries) {
    if (one->at > at || one->what == happening::begun) continue;
    last = one;
    has_failed |= one->what == happening::failed;
    result.has_dead_letter |= one->what == happening::failed && one->at > done.settled_at;
  }
  const auto with = [&](message_state state, const char* label) {
    return expected_repair{state, result.has_dead_letter, label};
  };
  if (done.is_queued) return with(message_state::resent, "resent");
  if (done.is_ahead) return with(message_state::waits, has_failed ? "dead, then reset" : "waiting");
  if (last == nullptr) return result;
  if (last->what == happening::failed)
    return result.has_dead_letter ? with(message_state::given_up, "dead")
                                  : with(message_state::skipped, "discarded");
  return with(message_state::consumed, !has_failed              ? "consumed"
                                       : result.has_dead_letter ? "consumed, with a dead letter"
                                       : done.resent_at > 0s    ? "resent, then consumed"
                                                                : "discarded, and consumed");
}

TEST_CASE("message states: resets, resends and redeliveries at random agree with the ledger") {
  std::set<std::string> covered;
  const auto* more = std::getenv("CAFMQ_SEEDS");
  const auto seeds = more != nullptr ? std::strtoull(more, nullptr, 10) : 3;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    const auto read = read_story(std::string{repair_scenario}, "repairs");
    REQUIRE(to_lines(read.faults) == "");
    repaired_backend backend{seed};
    // Its verdicts do not know of the operator's steps.
    const auto played = play(read.what, backend);
    REQUIRE_MESSAGE(played, sentence(played.error()));
    const evidence history{played->as_played, played->run};
    const auto ledger = make_ledger(history);
    REQUIRE(ledger.size() == 32);
    std::vector<std::string> differences;
    for (const auto& seen : backend.looks)
      for (const auto& entry : ledger) {
        const std::string name{entry.message.name}, group{entry.group.group};
        const auto expected = expected_after(seen.done.at({name, group}), entry, seen.at);
        const auto& mark = seen.states.at(name).groups.at(group);
        if (mark.state == expected.state && mark.has_dead_letter == expected.has_dead_letter)
          covered.insert(std::format("{}: {}", group, expected.label));
        else
          differences.push_back(std::format("after {}, {} is {} in {}, not {}; {}", seen.after,
                                            name, text_of(mark.state), group, expected.label,
                                            mark.detail));
      }
    CHECK_MESSAGE(differences.size() == 0, first_lines(differences));
  }
  for (const auto* group : {"billing", "mail"})
    for (const auto* label :
         {"skipped", "waiting", "consumed", "dead", "discarded", "resent", "dead, then reset",
          "consumed, with a dead letter", "resent, then consumed", "discarded, and consumed"})
      CHECK_MESSAGE(covered.contains(std::format("{}: {}", group, label)), group, ": ",
                    std::string{label});
}

} // namespace cafmq::scenario::message_states_test
