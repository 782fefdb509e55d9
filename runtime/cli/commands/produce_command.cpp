#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "actors/rules/advised_command.hpp"
#include "messages/deduplication.hpp"
#include "messages/delay.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/cli/bench/load_generator.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/terminal/message_source.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/cli/trace_environment.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

using std::chrono::steady_clock;

struct produce_options : client_options {
  source_options source;
  std::string mode = "sync";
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

/// What became of the sends: receipts as they come, counts at the end. Used by several threads.
class receipts {
public:
  explicit receipts(bool as_json) : as_json_(as_json) {}

  void stored(const send_result& result) {
    count(result);
    if (!as_json_) return;
    const auto& queue = result.queue();
    printer_.print(json_line{}
                     .text("status", name_of(result.status()))
                     .text("msgId", result.msg_id())
                     .text("offsetMsgId", result.offset_msg_id())
                     .text("topic", queue.topic.value)
                     .text("brokerName", queue.broker.value)
                     .number("queueId", queue.id.value)
                     .number("queueOffset", result.queue_offset())
                     .flag("repeat", result.is_repeat())
                     .str());
  }

  void ended(const transaction_result& result) {
    constexpr std::array names{"OPEN", "COMMITTED", "ROLLED_BACK"};
    const auto how = static_cast<std::size_t>(result.state);
    {
      std::lock_guard lock{mutex_};
      ++transactions_[how];
      if (result.is_repeat) ++repeated_transactions_;
      if (result.state != result.local_state && undecided_++ == 0)
        say("the broker has not confirmed the decision about transaction " + result.msg_id);
    }
    if (as_json_)
      printer_.print(json_line{}
                       .text("status", names[how])
                       .text("msgId", result.msg_id)
                       .text("topic", result.queue.topic.value)
                       .text("brokerName", result.queue.broker.value)
                       .number("queueId", result.queue.id.value)
                       .flag("repeat", result.is_repeat)
                       .str());
  }

  void failed(const failure& why, std::int64_t messages) {
    const bool may_be_stored = why.code == errc::outcome_unknown;
    std::lock_guard lock{mutex_};
    (may_be_stored ? unknown_ : failed_) += messages;
    if (as_json_)
      printer_.print(json_line{}
                       .text("status", may_be_stored ? "UNKNOWN" : "FAILED")
                       .number("code", static_cast<std::int64_t>(why.code))
                       .text("error", why.sentence)
                       .number("messages", messages)
                       .str());
    // One sentence a kind of failure: a broker that is away fails thousands of sends alike.
    if (told_.insert(why.code).second)
      say((may_be_stored ? "possibly stored: " : "not stored: ") + why.sentence);
  }

  std::int64_t finished() const {
    std::lock_guard lock{mutex_};
    return stored_ + repeats_ + failed_ + unknown_ + transactions_[0] + transactions_[1]
           + transactions_[2];
  }
  std::int64_t failures() const {
    std::lock_guard lock{mutex_};
    return failed_ + unknown_ + undecided_;
  }

  std::string summary(double seconds) const {
    std::lock_guard lock{mutex_};
    if (const auto all = transactions_[0] + transactions_[1] + transactions_[2]; all > 0)
      return "transactions: committed " + grouped(transactions_[1]) + ", rolled back "
             + grouped(transactions_[2]) + ", open " + grouped(transactions_[0]) + ", failed "
             + grouped(failed_ + unknown_) + ", "
             + grouped(static_cast<std::int64_t>(static_cast<double>(all) / seconds))
             + " per second\n"
             + (repeated_transactions_ > 0
                  ? "repeats " + grouped(repeated_transactions_)
                      + ": the topic had their keys, so their commits add no message\n"
                  : "")
             + (transactions_[0] > 0 ? "cafmq transaction list shows those that are open\n" : "");
    std::string text = "stored " + grouped(stored_) + ", failed " + grouped(failed_);
    if (unknown_ > 0) text += ", possibly stored " + grouped(unknown_);
    if (repeats_ > 0) text += ", repeats " + grouped(repeats_);
    const auto acknowledged = static_cast<double>(stored_ + repeats_);
    text += ", " + grouped(static_cast<std::int64_t>(acknowledged / seconds)) + " per second\n";
    if (repeats_ > 0)
      text += (repeats_ == 1 ? "the repeat" : "the first repeat") + first_repeat_ + "\n";
    text_table table{{"broker", "queue", "messages", "first offset", "last offset"}};
    for (const auto& [queue, span] : queues_)
      table.add({queue.broker.value, std::to_string(queue.id.value), grouped(span.count),
                 grouped(span.first), grouped(span.last)});
    return table.empty() ? text : text + table.render();
  }

private:
  struct offset_span {
    offset_span(std::int64_t from, std::int64_t to, std::int64_t n)
        : first(from), last(to), count(n) {}
    std::int64_t first, last, count;
  };

  void count(const send_result& result) {
    std::lock_guard lock{mutex_};
    const auto& queue = result.queue();
    if (result.is_repeat()) {
      if (repeats_++ == 0)
        first_repeat_ = " was stored earlier as message " + printable_line(result.msg_id())
                        + ", in queue " + queue.broker.value + "/" + std::to_string(queue.id.value);
      return;
    }
    ++stored_;
    auto& span = queues_.try_emplace(queue, result.queue_offset(), 0, 0).first->second;
    span.first = std::min(span.first, result.queue_offset());
    span.last = std::max(span.last, result.queue_offset());
    ++span.count;
  }

  const bool as_json_;
  mutable std::mutex mutex_;
  std::int64_t stored_ = 0;
  std::int64_t repeats_ = 0;                   ///< the topic had their deduplication keys
  std::int64_t repeated_transactions_ = 0;     ///< likewise
  std::string first_repeat_;                   ///< where its first copy is
  std::int64_t failed_ = 0;                    ///< not stored
  std::int64_t unknown_ = 0;                   ///< not confirmed
  std::int64_t undecided_ = 0;                 ///< transactions that have not ended as they should
  std::array<std::int64_t, 3> transactions_{}; ///< open, committed, rolled back
  std::map<message_queue, offset_span> queues_;
  std::set<errc> told_;
  line_printer printer_;
};

/// Sends messages, alone or in batches, the way that the mode says.
class sender {
public:
  sender(producer& to, const produce_options& options, receipts& outcome)
      : producer_(to), options_(options), outcome_(outcome) {}

  void send(std::vector<message> batch) {
    if (options_.batch > 1) return send_batch_of(batch);
    const auto& one = batch.front();
    if (!options_.transaction.empty()) {
      const auto ended = producer_.send_in_transaction(
        one, [this](const std::string&) { return transaction_of(options_); });
      if (ended)
        outcome_.ended(*ended);
      else
        outcome_.failed(ended.error(), 1);
    } else if (options_.mode == "oneway") {
      // Until one has been confirmed, since nothing else tells that the topic refuses them all.
      if (oneway_ == 0)
        count_oneway(producer_.send(one));
      else
        count_oneway(producer_.send_oneway(one));
    } else if (options_.mode == "async") {
      producer_.send_async(one, [this](result<send_result> sent) { take(sent); });
    } else {
      auto sent = producer_.send(one);
      take(sent);
    }
  }

  std::int64_t oneway() const { return oneway_; }

private:
  void count_oneway(const auto& sent) {
    if (sent)
      ++oneway_;
    else
      outcome_.failed(sent.error(), 1);
  }

  void send_batch_of(const std::vector<message>& batch) {
    const auto count = static_cast<std::int64_t>(batch.size());
    if (options_.mode == "async") {
      producer_.send_async(std::span{batch}, [this, count](result<std::vector<send_result>> sent) {
        take(sent, count);
      });
      return;
    }
    auto sent = producer_.send(std::span{batch});
    take(sent, count);
  }

  void take(const result<send_result>& sent) {
    if (sent)
      outcome_.stored(*sent);
    else
      outcome_.failed(sent.error(), 1);
  }
  void take(const result<std::vector<send_result>>& sent, std::int64_t count) {
    if (!sent) return outcome_.failed(sent.error(), count);
    for (const auto& each : *sent)
      outcome_.stored(each);
  }

  producer& producer_;
  const produce_options& options_;
  receipts& outcome_;
  std::int64_t oneway_ = 0;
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
    if (rate_ <= 0) return;
    const std::chrono::duration<double> due{static_cast<double>(number) / rate_};
    const auto at = started_ + std::chrono::duration_cast<steady_clock::duration>(due);
    while (!stop.requested() && steady_clock::now() < at)
      stop.wait_until(at);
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
  if (options.batch > 1 && options.priority >= 0)
    throw command_failed(exit_code::wrong_use,
                         "messages with a priority are sent one at a time: omit --batch");
  if (options.batch > 1 && delay)
    throw command_failed(exit_code::wrong_use,
                         "delayed messages are sent one at a time: omit --batch");
  if (!options.transaction.empty() && (options.batch > 1 || options.mode != "sync" || delay))
    throw command_failed(exit_code::wrong_use,
                         "transactional messages are sent one at a time, and cannot be delayed: "
                         "omit --batch, --mode, --delay, --delay-level and --at");
}

exit_code produce(const produce_options& options) {
  const auto delay = delay_of(options);
  check_combination(options, delay.has_value());
  const auto values = client_settings(options);
  auto input = options.source;
  input.whole_bytes_max = values.producer.max_message_size;
  message_source source{input};
  stop_signal stop;
  receipts outcome{options.json};
  client shared{values.client, spoken_log()};
  const bool is_topic_checked = options.source.deduplication_key.empty()
                                || warn_unless_deduplicated(shared, options.source.topic);
  auto config = values.producer;
  if (!options.group.empty()) config.producer_group = options.group;
  producer to{shared, config};
  if (!options.transaction.empty())
    to.answer_checks([&](const received_message&) { return transaction_of(options); });
  sender out{to, options, outcome};
  progress_line progress{"sent", source.total()};
  pace rate{options};
  const trace_environment trace;
  const auto started = steady_clock::now();
  std::int64_t taken = 0;
  std::vector<message> batch;
  while (!stop.requested()) {
    auto next = rate.read(source);
    if (next) {
      rate.await(taken++, stop);
      trace.mark(*next);
      if (delay) next->set(delay->first, delay->second);
      if (!options.message_group.empty()) next->set(property::sharding_key, options.message_group);
      if (options.priority >= 0) next->set(property::priority, std::to_string(options.priority));
      batch.push_back(std::move(*next));
    }
    if (!batch.empty() && (!next || static_cast<int>(batch.size()) == options.batch)) {
      out.send(std::move(batch));
      batch.clear();
      progress.update(taken);
      rate.check(taken, behind_for_long);
    }
    if (!next) break;
  }
  rate.check(taken, behind_at_end);
  to.flush();
  to.close();
  const std::chrono::duration<double> seconds = steady_clock::now() - started;
  if (!is_topic_checked && outcome.failures() < taken)
    warn_unless_deduplicated(shared, options.source.topic);
  if (source.skipped() > 0)
    std::fprintf(stderr,
                 "cafmq: %s empty lines were skipped, because a message needs a body; "
                 "--keep-line-ends sends them as newlines\n",
                 grouped(source.skipped()).c_str());
  if (!options.json)
    print(options.mode == "oneway"
            ? "sent " + grouped(out.oneway()) + " without waiting for results\n"
            : outcome.summary(seconds.count()));
  if (stop.requested())
    throw command_failed(exit_code::failed, "stopped before all messages were sent");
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
      "sync waits for each send result before the next send, async does not, oneway gets only "
      "the first")
    ->check(CLI::IsMember({"sync", "async", "oneway"}))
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
    "with code, error, messages.\n"
    "A repeat is acknowledged with the id and place of its first copy.\n"
    "Standard error reports lost and restored broker connections, and a send rate below --rate.\n"
    "Exits with 1 if a message was not acknowledged.");
  command->callback([&chosen, options] { chosen = [options] { return produce(*options); }; });
}

} // namespace cafmq::program
