#include "runtime/testing/scenario/real/played_client.hpp"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <mutex>
#include <optional>
#include <poll.h>
#include <stdexcept>
#include <sys/signalfd.h>
#include <thread>
#include <unistd.h>

#include "config/config_reader.hpp"
#include "messages/codec/message_id.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/client/push_consumer.hpp"
#include "runtime/client/simple_consumer.hpp"
#include "runtime/testing/scenario/real/event_line.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using steady = std::chrono::steady_clock;

void write_out(std::string_view text) {
  while (!text.empty()) {
    const auto count = ::write(STDOUT_FILENO, text.data(), text.size());
    if (count <= 0) return; // the disk is full, or nobody reads: the story will notice
    text.remove_prefix(static_cast<std::size_t>(count));
  }
}

event now(happening what, std::string message = {}) {
  event result;
  result.at = monotonic_now();
  result.what = what;
  result.message = std::move(message);
  return result;
}

message_place place_of(const message_queue& queue, std::int64_t offset = -1) {
  return {queue.topic.value, queue.broker.value, queue.id.value, offset};
}

void report_queues(happening what, const std::vector<message_queue>& queues) {
  std::string lines;
  for (const auto& queue : queues) {
    auto one = now(what);
    one.place = place_of(queue);
    lines += event_line(one);
  }
  write_out(lines);
}

client_callbacks reports() {
  client_callbacks to;
  to.log = [](const log_line& line) {
    if (line.level == log::level::debug) return;
    auto one = now(happening::said);
    one.text = line.event + ": " + line.text;
    write_out(event_line(one));
  };
  to.event = [](const client_event& what) {
    if (const auto* gained = std::get_if<queues_gained>(&what))
      report_queues(happening::took_queue, gained->queues);
    if (const auto* lost = std::get_if<queues_lost>(&what))
      report_queues(happening::gave_queue, lost->queues);
  };
  return to;
}

/// Waits for words on standard input and for signals, both in the main thread.
class instructions {
public:
  /// Call it before the first other thread starts: they take over what is blocked.
  instructions() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    signals_ = ::signalfd(-1, &signals, SFD_CLOEXEC);
  }
  ~instructions() { ::close(signals_); }
  instructions(const instructions&) = delete;
  instructions& operator=(const instructions&) = delete;

  bool is_over() const { return is_over_; }

  /// Until something is said; false: that has not come before `limit`.
  bool wait_until(steady::time_point limit) {
    while (!is_over_) {
      const auto left = std::max(limit - steady::now(), steady::duration{0});
      const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(left);
      const timespec time{seconds.count(), (left - seconds).count()};
      pollfd from[] = {{STDIN_FILENO, POLLIN, 0}, {signals_, POLLIN, 0}};
      const int ready = ::ppoll(from, 2, &time, nullptr);
      if (ready == 0) return false;
      if (ready < 0) continue;
      if (from[1].revents != 0)
        is_over_ = true;
      else
        return read_word();
    }
    return true;
  }
  void wait() { wait_until(steady::now() + std::chrono::hours{24}); }

private:
  bool read_word() {
    char text[100];
    const auto count = ::read(STDIN_FILENO, text, sizeof text);
    const std::string_view words{text, static_cast<std::size_t>(std::max<ssize_t>(count, 0))};
    is_over_ = count <= 0 || words.find(client_words::finish) != std::string_view::npos;
    return true;
  }

  int signals_ = -1;
  bool is_over_ = false;
};

settings settings_of(const client_assignment& what) {
  settings defaults;
  defaults.consumer.from = consume_from::first_offset; // a story may say otherwise
  defaults.sections = {"client"};
  defaults.client = what.connection;
  defaults.producer.producer_group = what.role.name;
  defaults.consumer.offset_store_dir = what.folder;
  // A broadcasting member finds its offsets by its name.
  const auto* member = std::get_if<member_role>(&what.role.does);
  if (member != nullptr && member->broadcasting) defaults.client.instance_name = what.role.name;
  auto read = override_settings(std::move(defaults), what.role.settings);
  if (!read.faults.empty()) throw std::invalid_argument(to_lines(read.faults));
  return std::move(read.values);
}

/// Sends as its role says.
class playing_sender {
public:
  playing_sender(const client_assignment& what, const client& on, producer_config config)
      : name_(what.role.name), role_(std::get<sender_role>(what.role.does)),
        next_(what.first_number), producer_(on, std::move(config)), cluster_(on) {}

  void get_ready() {
    static_cast<void>(producer_.message_queues(role_.topic));
    if (role_.transactions)
      producer_.answer_checks([is_undecided = role_.is_undecided](const received_message& half) {
        return is_undecided ? transaction_state::unknown
                            : end_of(number_of(message_of(half.body())));
      });
  }

  void run(instructions& told) {
    auto due = steady::now();
    while (!told.is_over() && (role_.messages == 0 || next_ < role_.messages)) {
      if (told.wait_until(due)) continue;
      send();
      // After a long pause, such as a freeze, it does not catch up.
      constexpr std::chrono::milliseconds behind_max{100};
      due = std::max<steady::time_point>(due + role_.every, steady::now() - behind_max);
    }
    producer_.flush();
    while (!told.is_over())
      told.wait();
    if (role_.transactions) await_ends();
    producer_.close();
  }

private:
  /// Brokers ask until all transactions have ended.
  void await_ends() {
    constexpr std::chrono::milliseconds between_looks{100};
    for (auto open = cluster_.open_transactions();
         !open || open->open > 0 || !open->unreachable.empty(); open = cluster_.open_transactions())
      std::this_thread::sleep_for(between_looks);
  }

  void send() {
    std::vector<message> batch;
    std::vector<std::string> names;
    std::string lines;
    for (std::int32_t i = 0; i < role_.batch && (role_.messages == 0 || next_ < role_.messages);
         ++i) {
      batch.push_back(message_for(name_, role_, next_++));
      names.push_back(message_of(batch.back().body));
      lines += event_line(now(happening::sent, names.back()));
    }
    write_out(lines);
    if (role_.asks.count() > 0)
      ask(batch.front(), names.front());
    else if (role_.transactions)
      send_in_transaction(batch.front(), names);
    else if (role_.in_order)
      send_in_order(batch, names);
    else if (role_.batch == 1)
      producer_.send_async(batch.front(), [names](const result<send_result>& outcome) {
        if (outcome)
          report(names, std::vector{*outcome});
        else
          report(names, outcome.error());
      });
    else
      producer_.send_async(batch, [names](const result<std::vector<send_result>>& outcome) {
        report(names, outcome);
      });
  }

  /// Without an answer the question may be stored all the same.
  void ask(const message& question, const std::string& name) {
    const auto answer = producer_.request(question, role_.asks);
    const bool is_right = answer && answer->body() == answer_for(name);
    auto one = now(is_right ? happening::acknowledged : happening::in_doubt, name);
    if (!is_right)
      one.text = answer ? "it received the reply to another request" : answer.message();
    write_out(event_line(one));
  }

  void send_in_transaction(const message& what, const std::vector<std::string>& names) {
    const auto number = number_of(names.front());
    const auto outcome = producer_.send_in_transaction(what, [&](const std::string&) {
      return is_forgotten(number) || role_.is_undecided ? transaction_state::unknown
                                                        : end_of(number);
    });
    if (!outcome) return report(names, outcome.error());
    auto one = now(happening::acknowledged, names.front());
    one.place = place_of(outcome->queue, 0);
    write_out(event_line(one));
  }

  /// All of one sender go to one queue, the first one it finds.
  void send_in_order(const std::vector<message>& batch, const std::vector<std::string>& names) {
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto outcome =
        role_.message_groups > 0 ? producer_.send(batch[i]) : producer_.send(batch[i], name_);
      if (outcome)
        report({names[i]}, std::vector{*outcome});
      else
        report({names[i]}, outcome.error());
    }
  }

  static void report(const std::vector<std::string>& names,
                     const result<std::vector<send_result>>& outcome) {
    std::string lines;
    for (std::size_t i = 0; i < names.size(); ++i) {
      auto one = now(happening::acknowledged, names[i]);
      if (outcome) {
        const auto& receipt = outcome.value()[i];
        one.place = place_of(receipt.queue(), receipt.queue_offset());
        if (const auto where = parse_offset_message_id(receipt.offset_msg_id()))
          one.position = where->position.value;
      } else {
        const bool is_open = outcome.code() == errc::outcome_unknown;
        one.what = is_open ? happening::in_doubt : happening::refused;
        one.text = outcome.message();
      }
      lines += event_line(one);
    }
    write_out(lines);
  }

  std::string name_;
  sender_role role_;
  std::int64_t next_;
  producer producer_;
  admin cluster_;
};

/// Answers requests. Its producer starts with the first one, because an idle producer has a timer
/// that would be half of an idle member's CPU time. Thread-safe.
class replier {
public:
  replier(const client& on, std::string group) : client_(on), group_(std::move(group)) {}

  void reply_to(std::span<const received_message> messages) {
    for (const auto& one : messages) {
      if (one.property(property::correlation_id).empty()) continue;
      std::call_once(started_, [this] { producer_.emplace(client_, producer_config{group_}); });
      static_cast<void>(producer_->reply(one, answer_for(message_of(one.body()))));
    }
  }

private:
  const client& client_;
  std::string group_;
  std::once_flag started_;
  std::optional<producer> producer_;
};

/// Consumes as its role says.
class playing_member {
public:
  playing_member(const client_assignment& what, const client& on, consumer_config config)
      : role_(std::get<member_role>(what.role.does)), answers_(on, what.role.name),
        consumer_(on, as_role(std::move(config))) {
    subscribe(consumer_, role_);
    consumer_.on_message(
      [this](std::span<const received_message> messages) { return consume(messages); });
  }

  void run(instructions& told) {
    check(consumer_.start());
    while (!told.is_over())
      told.wait();
    consumer_.close();
  }

  template <class Consumer>
  static void subscribe(Consumer& consumer, const member_role& role) {
    check(role.filter.empty()
            ? consumer.subscribe(role.topic, role.tags)
            : consumer.subscribe(role.topic, role.filter, expression_type::sql92));
  }

private:
  static void check(const result<done>& outcome) {
    if (!outcome) throw std::invalid_argument(outcome.message());
  }

  consumer_config as_role(consumer_config config) const {
    config.consumer_group = role_.group;
    config.orderly = role_.in_order;
    if (role_.broadcasting) config.model = message_model::broadcasting;
    return config;
  }

  consume_status consume(std::span<const received_message> messages) {
    report(happening::begun, messages);
    std::this_thread::sleep_for(role_.takes * messages.size());
    const bool is_well = !is_to_fail(role_, messages);
    report(is_well ? happening::consumed : happening::failed, messages);
    if (is_well) answers_.reply_to(messages);
    return is_well ? consume_status::success : consume_status::reconsume_later;
  }

public:
  static void report(happening what, std::span<const received_message> messages,
                     std::string_view text = {}) {
    std::string lines;
    for (const auto& each : messages) {
      auto one = now(what, message_of(each.body()));
      one.place = {std::string{each.queue_topic()}, each.broker(), each.queue_id(),
                   each.queue_offset()};
      one.text = text;
      one.id = each.msg_id();
      lines += event_line(one);
    }
    write_out(lines);
  }

  /// Whether one of them is to fail: the first try of every n-th message of its sender.
  static bool is_to_fail(const member_role& role, std::span<const received_message> messages) {
    return std::ranges::any_of(messages, [&](const auto& one) {
      return fails(role, message_of(one.body()), one.reconsume_times());
    });
  }

private:
  member_role role_;
  replier answers_;
  push_consumer consumer_; // ends before what its listeners use
};

/// Consumes by popping, in several threads.
class popping_member {
public:
  popping_member(const client_assignment& what, const client& on, const consumer_config& config)
      : role_(std::get<member_role>(what.role.does)), answers_(on, what.role.name),
        consumer_(on, {role_.group, config.from, role_.in_order}) {
    playing_member::subscribe(consumer_, role_);
  }

  void run(instructions& told) {
    constexpr int threads = 4;
    std::atomic<bool> is_over{false};
    std::vector<std::thread> workers;
    for (int i = 0; i < threads; ++i)
      workers.emplace_back([&] {
        while (!is_over)
          pop();
      });
    while (!told.is_over())
      told.wait();
    is_over = true;
    for (auto& one : workers)
      one.join();
    consumer_.close();
  }

private:
  void pop() {
    constexpr std::chrono::seconds wait{1};
    const auto invisible = std::chrono::duration_cast<std::chrono::milliseconds>(role_.pops);
    const auto batch = consumer_.receive(8, invisible, wait);
    if (!batch) return;
    for (const auto& one : *batch) {
      const received_message message = one;
      const std::span<const received_message> alone{&message, 1};
      playing_member::report(happening::begun, alone, popped_text);
      std::this_thread::sleep_for(role_.takes);
      const auto name = message_of(message.body());
      const bool has_failed = fails(role_, name, one.receipt().delivery - 1);
      playing_member::report(has_failed ? happening::failed : happening::consumed, alone);
      if (one.receipt().delivery > 1 && is_rejected(role_, name)) {
        static_cast<void>(consumer_.give_up(one));
      } else if (has_failed) {
        static_cast<void>(consumer_.change_invisible_duration(one, std::chrono::seconds{1}));
      } else {
        answers_.reply_to(alone);
        static_cast<void>(consumer_.ack(one)); // else it comes again
      }
    }
  }

  member_role role_;
  replier answers_;
  simple_consumer consumer_;
};

} // namespace

void play_client(const client_assignment& what) {
  instructions told;
  const auto values = settings_of(what);
  const client shared{values.client, reports()};
  if (std::holds_alternative<sender_role>(what.role.does)) {
    playing_sender sender{what, shared, values.producer};
    sender.get_ready();
    write_out(std::string{client_words::ready} + "\n");
    told.wait();
    sender.run(told);
  } else {
    write_out(std::string{client_words::ready} + "\n");
    told.wait();
    if (std::get<member_role>(what.role.does).pops.count() > 0)
      popping_member{what, shared, values.consumer}.run(told);
    else
      playing_member{what, shared, values.consumer}.run(told);
  }
}

} // namespace cafmq::scenario
