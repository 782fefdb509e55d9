#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <utility>

#include "actors/rules/advised_command.hpp"
#include "messages/deduplication.hpp"
#include "messages/delay.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/cli/bench/load_generator.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/cli/terminal/line_batcher.hpp"
#include "runtime/cli/terminal/message_source.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/cli/terminal/send_receipts.hpp"
#include "runtime/cli/trace_environment.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

using std::chrono::steady_clock;

struct produce_options : client_options {
  source_options source;
  std::string mode = "batched";
  double rate = 0; ///< messages a second; 0: as fast as it goes
  int batch = 1;
  std::string group;
  int delay_level = 0;     ///< 0: none
  std::string delay;       ///< such as 90s
  std::string at;          ///< a time
  std::string transaction; ///< how each one ends; empty: none
  std::string message_group;
  int priority = -1; ///< below 0: none
};

transaction_state transaction_of(const produce_options& options) {
  if (options.transaction == "unknown") return transaction_state::unknown;
  return options.transaction == "commit" ? transaction_state::commit : transaction_state::rollback;
}

/// Sends messages, alone or in batches, the way that the mode says.
class sender {
public:
  sender(producer& to, const produce_options& options, send_receipts& outcome)
      : producer_(to), options_(options), outcome_(outcome) {}

  void send(line_batch batch) {
    if (options_.batch > 1) return send_batch_of(std::move(batch));
    const auto& one = batch.messages.front();
    const auto line = batch.lines.front();
    if (!options_.transaction.empty()) {
      const auto ended = producer_.send_in_transaction(
        one, [this](const std::string&) { return transaction_of(options_); });
      if (ended)
        outcome_.ended(*ended);
      else
        outcome_.failed(ended.error(), batch.lines);
    } else if (options_.mode == "oneway") {
      // Until one has been confirmed, since nothing else tells that the topic refuses them all.
      if (oneway_ == 0)
        count_oneway(producer_.send(one), batch);
      else
        count_oneway(producer_.send_oneway(one), batch);
    } else if (options_.mode == "async") {
      producer_.send_async(one,
                           [this, line](const result<send_result>& sent) { take(sent, line); });
    } else {
      take(producer_.send(one), line);
    }
  }

  /// Sends the next batch of `waiting`. Only one is in flight, so no retry can change their order.
  void send_next(line_batcher& waiting, const std::function<void()>& meanwhile) {
    if (waiting.needs_round()) {
      const auto queues = producer_.message_queues(options_.source.topic);
      waiting.begin_round(queues && options_.message_group.empty() ? queues->size() : 1);
    }
    auto batch = waiting.take();
    if (batch.lines.size() == 1) {
      const auto sent = producer_.send(batch.messages.front());
      take(sent, batch.lines.front());
      return sent ? waiting.acknowledged() : waiting.failed();
    }
    if (batch.messages.front().is_delayed())
      return send_delayed(batch, meanwhile) ? waiting.acknowledged() : waiting.failed();
    const auto ended = std::make_shared<std::promise<batch_result>>();
    producer_.send_async(std::span{batch.messages},
                         [ended](batch_result sent) { ended->set_value(std::move(sent)); });
    meanwhile();
    const auto sent = ended->get_future().get();
    if (!sent && sent.code() == errc::system_busy && !std::exchange(has_waited_, true))
      say("sending smaller batches: " + sent.message());
    if (!sent && sent.code() != errc::outcome_unknown) return waiting.put_back(std::move(batch));
    take(sent, batch.lines);
    return sent ? waiting.acknowledged() : waiting.failed();
  }

  std::int64_t oneway() const { return oneway_; }
  const send_receipts& outcome() const { return outcome_; }

private:
  using batch_result = result<std::vector<send_result>>;

  /// A batch cannot hold them, and they have no order. False: one has failed.
  bool send_delayed(const line_batch& batch, const std::function<void()>& meanwhile) {
    std::vector<std::future<result<send_result>>> results;
    results.reserve(batch.messages.size());
    for (const auto& one : batch.messages)
      results.push_back(producer_.send_async(one));
    meanwhile();
    bool are_all_stored = true;
    for (auto line = batch.lines.begin(); auto& one : results) {
      const auto sent = one.get();
      take(sent, *line++);
      are_all_stored &= static_cast<bool>(sent);
    }
    return are_all_stored;
  }

  void count_oneway(const auto& sent, const line_batch& batch) {
    if (sent)
      ++oneway_;
    else
      outcome_.failed(sent.error(), batch.lines);
  }

  void send_batch_of(line_batch batch) {
    if (options_.mode != "async")
      return take(producer_.send(std::span{batch.messages}), batch.lines);
    producer_.send_async(
      std::span{batch.messages},
      [this, lines = std::move(batch.lines)](const batch_result& sent) { take(sent, lines); });
  }

  void take(const result<send_result>& sent, std::int64_t line) {
    if (sent)
      outcome_.stored(*sent);
    else
      outcome_.failed(sent.error(), std::span{&line, 1});
  }
  void take(const batch_result& sent, std::span<const std::int64_t> lines) {
    if (!sent) return outcome_.failed(sent.error(), lines);
    for (const auto& each : *sent)
      outcome_.stored(each);
  }

  producer& producer_;
  const produce_options& options_;
  send_receipts& outcome_;
  std::int64_t oneway_ = 0;
  bool has_waited_ = false; ///< for a busy broker or a full topic
};

/// Holds sends back so that they come at the rate, counted from the start: a late one does not make
/// the later ones late. Says once when the sends are slower than that.
class pace {
public:
  explicit pace(const produce_options& options)
      : rate_(options.rate), mode_(options.mode), started_(steady_clock::now()) {}

  /// Reads the next message of `source`. A slow source is no slow send.
  std::optional<message> read(message_source& source) {
    const auto begun = steady_clock::now();
    auto next = source.next();
    reading_ += steady_clock::now() - begun;
    return next;
  }

  /// Waits until the message of this number, from 0, is due.
  void await(std::int64_t number, stop_signal& stop) const {
    while (!is_due(number) && !stop.requested())
      stop.wait_until(time_of(number));
  }
  bool is_due(std::int64_t number) const {
    return rate_ <= 0 || steady_clock::now() >= time_of(number);
  }

  /// So many messages are sent. `patience`: how far behind the rate they may be.
  void check(std::int64_t sent, std::chrono::duration<double> patience) {
    if (rate_ <= 0 || told_) return;
    const std::chrono::duration<double> sending = steady_clock::now() - started_ - reading_;
    const std::chrono::duration<double> wanted{static_cast<double>(sent) / rate_};
    if (sending - wanted < patience) return;
    told_ = true;
    say(missed_rate(rate_, sent, sending)
        + (mode_ == "sync" ? "; each send waits for its result, which --mode async does not" : ""));
  }

private:
  steady_clock::time_point time_of(std::int64_t number) const {
    const std::chrono::duration<double> due{static_cast<double>(number) / rate_};
    return started_ + std::chrono::duration_cast<steady_clock::duration>(due);
  }

  const double rate_;
  const std::string mode_;
  const steady_clock::time_point started_;
  steady_clock::duration reading_{0};
  bool told_ = false;
};

/// How far the sends may be behind the rate before that is worth a word.
constexpr std::chrono::seconds behind_for_long{2};
constexpr std::chrono::milliseconds behind_at_end{200};

/// The property that delays all messages; nullopt: none does.
std::optional<std::pair<std::string_view, std::string>> delay_of(const produce_options& options) {
  if (options.delay_level > 0)
    return std::pair{property::delay, std::to_string(options.delay_level)};
  if (!options.delay.empty()) {
    const auto delay = delay_levels::parse(options.delay);
    if (!delay || delay->count() != 1)
      throw command_failed(exit_code::wrong_use, "--delay: '" + options.delay
                                                   + "' is not a time such as 90s, 10m, 2h or 1d");
    return std::pair{property::delay_milliseconds, std::to_string(delay->delay(1).count())};
  }
  if (options.at.empty()) return std::nullopt;
  const auto time = parse_time(options.at);
  if (!time)
    throw command_failed(exit_code::wrong_use,
                         "--at: '" + options.at
                           + "' is not a time; write milliseconds since 1970, 2026-11-25T15:04:05, "
                             "or yyyyMMddHHmmss");
  return std::pair{property::deliver_at, std::to_string(*time)};
}

/// Returns false if it is unknown, as for a topic that the first send creates.
bool warn_unless_deduplicated(const client& shared, const std::string& topic) {
  const auto settings = admin{shared}.topic_settings({topic});
  if (!settings || settings->empty()) return false;
  std::chrono::seconds longest{};
  std::string without;
  for (const auto& [broker, config] : *settings) {
    const auto window = deduplication_window_of(config);
    longest = std::max(longest, window);
    if (window.count() == 0) without += (without.empty() ? "" : ", ") + broker.value;
  }
  const auto remedy = [&](const std::string& window) {
    return "; to change that: "
           + advised_command("topic update", {topic}, "--deduplicate " + window);
  };
  if (longest.count() == 0)
    say("--dedup-key has no effect, because topic " + topic + " does not deduplicate"
        + remedy("1h"));
  else if (!without.empty())
    say("repeats can be stored, because topic " + topic + " has no deduplication window on "
        + without + remedy(deduplication_window_text(longest)));
  return true;
}

/// Empty if the key is valid. No key of one command may be that of a further message of another.
std::string deduplication_key_fault(const std::string& key) {
  if (key.empty()) return "it is empty";
  const auto last = key.find_last_not_of("0123456789");
  if (last == std::string::npos || last + 1 == key.size() || key[last] != '#') return {};
  return "an ending of # and digits is reserved for the further messages of a key; to send one of "
         "those again, use --property DEDUP_KEY="
         + key;
}

void check_combination(const produce_options& options, bool delay) {
  if (options.batch > 1 && options.mode == "oneway")
    throw command_failed(exit_code::wrong_use,
                         "a batch needs an acknowledgement: use --mode sync or async");
  if (options.batch > 1 && delay)
    throw command_failed(exit_code::wrong_use,
                         "a batch cannot contain delayed messages: omit --batch");
  const bool waits = options.mode == "sync" || options.mode == "batched";
  if (!options.transaction.empty() && (options.batch > 1 || !waits || delay))
    throw command_failed(exit_code::wrong_use,
                         "transactional messages are sent one at a time, and cannot be delayed: "
                         "omit --batch, --mode, --delay, --delay-level and --at");
}

/// Passes the input to the sender, at the rate. Both ways return the number of messages.
class input_loop {
public:
  input_loop(const produce_options& options, message_source& source, sender& out, stop_signal& stop,
             std::chrono::milliseconds send_timeout)
      : options_(options), source_(source), out_(out), stop_(stop), outage_max_(10 * send_timeout) {
  }

  std::int64_t send_each() {
    for (bool has_more = true; has_more && !stop_.requested();) {
      line_batch batch;
      while (std::ssize(batch.lines) < options_.batch && !stop_.requested()) {
        auto next = await_next();
        if (has_more = next.has_value(); !has_more) break;
        batch.messages.push_back(std::move(*next));
        batch.lines.push_back(source_.line());
      }
      if (batch.lines.empty()) break;
      if (gives_up()) {
        taken_ -= std::ssize(batch.lines);
        return finish(batch.lines.front());
      }
      out_.send(std::move(batch));
      note_progress(taken_);
    }
    return finish(source_.line() + 1);
  }

  std::int64_t send_waiting_lines() {
    line_batcher waiting;
    const auto gather = [&] {
      while (!waiting.is_full() && rate_.is_due(taken_))
        if (auto next = source_.next_if_ready())
          waiting.add(prepared(std::move(*next)), source_.line());
        else
          break;
    };
    while (!stop_.requested()) {
      if (waiting.empty()) {
        auto next = await_next();
        if (!next) break;
        waiting.add(std::move(*next), source_.line());
      }
      if (gives_up()) break;
      gather();
      out_.send_next(waiting, gather);
      note_progress(taken_ - waiting.size());
    }
    taken_ -= waiting.size();
    return finish(waiting.empty() ? source_.line() + 1 : waiting.take().lines.front());
  }

  std::int64_t first_unsent_line() const { return first_unsent_line_; }
  bool has_given_up() const { return has_given_up_; }

private:
  /// Each line could take a whole timeout to fail. But the end of a pipeline that has worked would
  /// lose its later lines, and a load with a rate is meant to outlast faults.
  bool gives_up() {
    const auto& outcome = out_.outcome();
    has_given_up_ = outcome.outage() >= outage_max_ && options_.rate <= 0
                    && (source_.can_be_read_again() || !outcome.has_acknowledged());
    return has_given_up_;
  }

  std::optional<message> await_next() {
    auto next = rate_.read(source_);
    if (!next) return next;
    rate_.await(taken_, stop_);
    return prepared(std::move(*next));
  }

  message prepared(message next) {
    ++taken_;
    trace_.mark(next);
    if (delay_) next.set(delay_->first, delay_->second);
    if (!options_.message_group.empty()) next.set(property::sharding_key, options_.message_group);
    if (options_.priority >= 0) next.set(property::priority, std::to_string(options_.priority));
    return next;
  }

  void note_progress(std::int64_t sent) {
    progress_.update(std::max<std::int64_t>(sent - out_.outcome().failures(), 0));
    rate_.check(sent, behind_for_long);
  }

  std::int64_t finish(std::int64_t first_unsent_line) {
    first_unsent_line_ = first_unsent_line;
    progress_.wipe();
    rate_.check(taken_, behind_at_end);
    return taken_;
  }

  const produce_options& options_;
  message_source& source_;
  sender& out_;
  stop_signal& stop_;
  const std::chrono::milliseconds outage_max_;
  bool has_given_up_ = false;
  const std::optional<std::pair<std::string_view, std::string>> delay_ = delay_of(options_);
  progress_line progress_{"sent", source_.total()};
  pace rate_{options_};
  const trace_environment trace_;
  std::int64_t taken_ = 0;
  std::int64_t first_unsent_line_ = 0;
};

failure oversized_line(const source_options& input, std::int64_t bytes) {
  return {errc::message_illegal, "a message for " + input.topic + " has a body of "
                                   + std::to_string(bytes) + " bytes; the limit is maxMessageSize, "
                                   + std::to_string(input.body_bytes_max)};
}

exit_code produce(produce_options options) {
  check_combination(options, delay_of(options).has_value());
  if (options.mode == "batched" && (options.batch > 1 || !options.transaction.empty()))
    options.mode = "sync";
  const auto values = client_settings(options);
  auto input = options.source;
  input.body_bytes_max = values.producer.max_message_size;
  message_source source{input};
  stop_signal stop;
  send_receipts outcome{options.json, delay_of(options).has_value()};
  source.watch_oversized({.is_stopped = [&] { return stop.requested(); },
                          .report =
                            [&](std::int64_t line, std::int64_t bytes) {
                              outcome.failed(oversized_line(input, bytes), std::span{&line, 1});
                            }});
  client shared{values.client, spoken_log()};
  const bool is_topic_checked = options.source.deduplication_key.empty()
                                || warn_unless_deduplicated(shared, options.source.topic);
  auto config = values.producer;
  if (!options.group.empty()) config.producer_group = options.group;
  producer to{shared, config};
  if (!options.transaction.empty())
    to.answer_checks([&](const received_message&) { return transaction_of(options); });
  sender out{to, options, outcome};
  const auto started = steady_clock::now();
  input_loop loop{options, source, out, stop, config.send_msg_timeout};
  const auto taken = options.mode == "batched" ? loop.send_waiting_lines() : loop.send_each();
  to.flush();
  to.close();
  const std::chrono::duration<double> seconds = steady_clock::now() - started;
  if (!is_topic_checked && outcome.failures() < taken)
    warn_unless_deduplicated(shared, options.source.topic);
  if (source.skipped() > 0)
    std::fprintf(stderr,
                 "cafmq: %s empty %s skipped, because a message needs a body; "
                 "--keep-line-ends sends them as newlines\n",
                 grouped(source.skipped()).c_str(),
                 source.skipped() == 1 ? "line was" : "lines were");
  if (!options.json)
    print(options.mode == "oneway"
            ? "sent " + grouped(out.oneway()) + " without waiting for results\n"
            : outcome.summary(seconds.count()));
  outcome.say_missing_lines();
  if (stop.requested() || loop.has_given_up())
    throw command_failed(exit_code::failed,
                         std::string{loop.has_given_up() ? "gave up, because sends keep failing"
                                                         : "stopped before all messages were sent"}
                           + "; the first unsent line is "
                           + std::to_string(loop.first_unsent_line()));
  return outcome.failures() == 0 ? exit_code::ok : exit_code::failed;
}

void add_whole_flag(CLI::App& command, source_options& source) {
  command
    .add_flag("--whole", source.is_whole,
              "Send all of --file or standard input as one message, byte for byte")
    ->excludes("--count", "--size", "--batch", "--tag-if", "--key-line-numbers",
               "--keep-line-ends");
}

/// When, and whether, consumers get the messages.
void add_delivery(CLI::App& command, produce_options& options) {
  auto* level = command
                  .add_option("--delay-level", options.delay_level,
                              "Delay delivery: 1 s with level 1, 5 s with 2, 10 s with 3, up to 2 "
                              "h with 18, or as set by the broker's messageDelayLevel")
                  ->check(CLI::Range(1, 100));
  auto* delay = command.add_option("--delay", options.delay, "Delay delivery by this duration")
                  ->type_name("90s|10m|2h|1d")
                  ->excludes(level);
  command.add_option("--at", options.at, "Deliver the messages at this time")
    ->type_name("TIME")
    ->excludes(level)
    ->excludes(delay);
  command
    .add_option("--dedup-key", options.source.deduplication_key,
                "The deduplication key, for a topic with --deduplicate. Further messages get "
                "KEY#2, KEY#3 and so on, so the same input is stored once")
    ->type_name("KEY")
    ->check(deduplication_key_fault);
  command.add_option("--message-group", options.message_group,
                     "Messages of one group stay in one queue, in order");
  command
    .add_option("--priority", options.priority,
                "Messages with a higher priority are popped first, if the topic's type is priority")
    ->check(CLI::Range(0, 65'535));
  command
    .add_option("--transaction", options.transaction,
                "Send each message in a transaction with this outcome; unknown leaves it open for "
                "cafmq transaction resolve")
    ->check(CLI::IsMember({"commit", "rollback", "unknown"}));
}

} // namespace

void add_produce_command(CLI::App& app, action& chosen) {
  auto options = std::make_shared<produce_options>();
  auto& source = options->source;
  auto* command =
    app.add_subcommand("produce", "Send the lines of a file, a whole file, or generated messages");
  command->add_option("TOPIC", source.topic, "The topic")->required();
  command
    ->add_option("--file", source.file,
                 "Each line is a message; - is standard input, the default without --count")
    ->type_name("FILE");
  command
    ->add_option(
      "--mode", options->mode,
      "batched sends the lines that wait together, and keeps their order; sync waits for the "
      "result of each line, async does not, oneway gets only the first")
    ->check(CLI::IsMember({"batched", "sync", "async", "oneway"}))
    ->capture_default_str();
  command->add_option("--tag", source.tag, "The tag of every message");
  command
    ->add_option("--tag-if", source.tag_rules,
                 "The tag of lines that match REGEX; the first match wins")
    ->type_name("TAG=REGEX")
    ->take_all()
    ->allow_extra_args(false);
  command->add_option("--key", source.key, "The keys of every message, separated by spaces");
  command->add_flag("--key-line-numbers", source.key_line_numbers,
                    "Use the line number as the key");
  command->add_option("--property", source.properties, "A property of every message")
    ->type_name("NAME=VALUE")
    ->take_all()
    ->allow_extra_args(false);
  command->add_flag(
    "--keep-line-ends", source.keep_line_ends,
    "Send the newlines, too, so that empty lines are sent and the file can be rebuilt");
  command
    ->add_option("--count", source.count, "How many messages to generate, or to read from --file")
    ->check(above_zero);
  command->add_option("--size", source.size, "Size of a generated body in bytes")
    ->check(above_zero)
    ->capture_default_str();
  command->add_option("--rate", options->rate, "Messages per second; default: as fast as possible")
    ->check(above_zero);
  command
    ->add_option("--batch", options->batch,
                 "Messages per request, all to one queue; not with --mode oneway")
    ->check(CLI::Range(1, 100'000));
  command->add_option("--group", options->group, "The producer group");
  add_whole_flag(*command, source);
  add_delivery(*command, *options);
  add_client_options(*command, *options);
  command->footer(
    "--json prints one send result per line: status, msgId, offsetMsgId, topic, brokerName, "
    "queueId, queueOffset, repeat; or status FAILED (not stored) or UNKNOWN (no response: possibly "
    "stored) "
    "with code, error, messages, line, lastLine.\n"
    "A repeat is acknowledged with the id and place of its first copy.\n"
    "Standard error reports lost and restored broker connections, and a send rate below --rate.\n"
    "Exits with 1 if a message was not acknowledged, and names those lines.");
  command->callback([&chosen, options] { chosen = [options] { return produce(*options); }; });
}

} // namespace cafmq::program
