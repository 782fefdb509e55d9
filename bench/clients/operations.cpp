// The driver of bench/operations for the C++ clients: client_operations blocking|actors
//
// It runs one job, with the settings of CAFMQ_CONFIG. operations_clients.py describes its lines.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <map>
#include <mutex>
#include <random>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "runtime/client/actor_client.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/client/pull_consumer.hpp"
#include "runtime/client/push_consumer.hpp"
#include "runtime/client/simple_consumer.hpp"

namespace {

using namespace cafmq;
using namespace std::chrono_literals;

constexpr std::int32_t batch_size = 32;
constexpr auto patience = 60s;

void report(const std::string& line) {
  static std::mutex mutex;
  const std::scoped_lock lock{mutex};
  std::cout << line << '\n' << std::flush;
}

[[noreturn]] void fail(const std::string& reason) {
  report("failed " + reason);
  std::_Exit(1);
}

template <class T>
T require(result<T> outcome) {
  if (!outcome) fail(outcome.message());
  return *std::move(outcome);
}

template <class T>
T require(caf::expected<T> outcome) {
  if (!outcome) fail(sentence(outcome.error()));
  return *std::move(outcome);
}

void await_line() {
  if (std::string line; !std::getline(std::cin, line)) std::_Exit(0);
}

void await_start() {
  report("ready");
  await_line();
}

/// The threads of the job use the caller's objects, so it never returns.
[[noreturn]] void await_stop() {
  await_line();
  std::_Exit(0);
}

/// A property whose value ends with the number of the message, modulo `period`.
struct numbered_property {
  std::string name, prefix;
  std::int64_t period = 0;
};

class job {
public:
  explicit job(const std::string& line) {
    std::istringstream in{line};
    for (std::string field; std::getline(in, field, '\t');) {
      const auto name = field.substr(0, field.find('='));
      const auto value = field.substr(name.size() + 1);
      const auto mark = value.find('#');
      if (!name.starts_with('+'))
        fields_[name] = value;
      else if (mark == std::string::npos)
        content.set(name.substr(1), value);
      else
        numbered_.push_back(
          {name.substr(1), value.substr(0, mark), std::stoll(value.substr(mark + 1))});
    }
    call = fields_.at("call");
    listener = fields_.at("listener");
    count = std::stoll(fields_.at("count"));
    width = std::stoi(fields_.at("width"));
    content.topic = {fields_.at("topic")};
    content.body = mark_ = fields_.at("mark");
    const auto size = std::stoul(fields_.at("size"));
    for (std::minstd_rand random; content.body.size() < size;)
      content.body += "0123456789abcdef"[random() % 16];
    wanted = {content.topic, fields_.at("filter"), 0,
              fields_.at("language") == "sql" ? expression_type::sql92 : expression_type::tag};
  }

  client_settings settings() const {
    auto all = read_client_settings();
    all.consumer.consumer_group = fields_.at("group");
    all.consumer.consume_thread_nums = width;
    all.consumer.orderly = call == "orderly";
    if (call == "broadcast") all.consumer.model = message_model::broadcasting;
    if (call == "batch-listener") all.consumer.consume_message_batch_max_size = batch_size;
    return all;
  }

  /// Gives `messages` the next numbers. Returns false when the job has no more.
  bool number(std::span<message> messages) {
    auto next = begun_.fetch_add(std::ssize(messages));
    if (next >= count) return false;
    for (auto& one : messages) {
      for (const auto& property : numbered_)
        one.set(property.name, property.prefix + std::to_string(next % property.period));
      ++next;
    }
    return true;
  }

  void finish(std::int64_t messages = 1) {
    const auto before = finished_.fetch_add(messages);
    if (before < count && before + messages >= count)
      report("done " + std::to_string(before + messages));
  }

  void check(const received_message& one) const {
    if (!one.body().starts_with(mark_) || one.body().size() != content.body.size())
      fail("it got a message that it should not get");
  }

  consume_status listen(std::span<const received_message> messages) {
    for (const auto& one : messages)
      check(one);
    if (listener == "fails-once" && messages.front().reconsume_times() == 0)
      return consume_status::reconsume_later;
    finish(std::ssize(messages));
    return listener == "fails" ? consume_status::reconsume_later : consume_status::success;
  }

  std::vector<message> next_request() const {
    return std::vector<message>(call == "batch" ? batch_size : 1, content);
  }

  transaction_state decision() const {
    return call == "rollback" ? transaction_state::rollback : transaction_state::commit;
  }

  bool is_transaction() const { return call == "transaction" || call == "rollback"; }
  bool sends() const { return fields_.at("role") == "producer"; }

  std::string call, listener;
  std::int64_t count = 0;
  std::int32_t width = 0;
  message content;
  subscription wanted;

private:
  std::map<std::string, std::string> fields_;
  std::vector<numbered_property> numbered_;
  std::string mark_;
  std::atomic<std::int64_t> begun_{0}, finished_{0};
};

void start_threads(std::int32_t count, const std::function<void()>& body) {
  for (std::int32_t i = 0; i < count; ++i)
    std::thread{body}.detach();
}

template <class Consumer>
void subscribe(Consumer& consumer, const job& work) {
  require(consumer.subscribe(work.wanted.topic.value, work.wanted.expression, work.wanted.type));
}

void send_and_wait(producer& sender, const job& work, std::span<const message> messages) {
  const auto& one = messages.front();
  if (work.call == "send") {
    require(sender.send(one));
  } else if (work.call == "batch") {
    require(sender.send(messages));
  } else if (work.call == "oneway") {
    require(sender.send_oneway(one));
  } else if (work.call == "recall") {
    require(sender.recall(require(sender.send(one)).recall_handle()));
  } else if (work.call == "request") {
    require(sender.request(one, patience));
  } else if (work.is_transaction()) {
    const auto local = [&](const std::string&) { return work.decision(); };
    if (require(sender.send_in_transaction(one, local)).state != work.decision())
      fail("a transaction is not confirmed");
  } else {
    fail("unknown call " + work.call);
  }
}

[[noreturn]] void send_blocking(job& work) {
  auto settings = work.settings();
  if (work.call == "async") settings.producer.back_pressure_for_async_send_num = work.width;
  const client shared{settings.client};
  producer sender{shared, settings.producer};
  if (work.is_transaction())
    sender.answer_checks([&](const received_message&) { return work.decision(); });
  push_consumer replier{shared, settings.consumer};
  if (work.call == "request") {
    subscribe(replier, work);
    replier.on_message([&](std::span<const received_message> requests) {
      require(sender.reply(requests.front(), "reply"));
      return consume_status::success;
    });
    require(replier.start());
  }
  await_start();
  if (work.call == "async") {
    for (auto next = work.next_request(); work.number(next);)
      sender.send_async(next.front(), [&](result<send_result> sent) {
        require(std::move(sent));
        work.finish();
      });
  } else {
    start_threads(work.width, [&] {
      for (auto next = work.next_request(); work.number(next); work.finish(std::ssize(next)))
        send_and_wait(sender, work, next);
    });
  }
  await_stop();
}

[[noreturn]] void pop_blocking(const client& shared, const consumer_config& config, job& work) {
  simple_consumer consumer{shared, {.consumer_group = config.consumer_group, .from = config.from}};
  subscribe(consumer, work);
  start_threads(work.width, [&] {
    for (;;) {
      const auto messages = require(consumer.receive(batch_size));
      for (const auto& one : messages) {
        work.check(one);
        if (work.call == "simple") require(consumer.ack(one));
      }
      if (work.call == "simple-batch" && !messages.empty()) require(consumer.ack(messages));
      work.finish(std::ssize(messages));
    }
  });
  await_stop();
}

[[noreturn]] void consume_blocking(job& work) {
  const auto settings = work.settings();
  const client shared{settings.client};
  await_start();
  if (work.call.starts_with("simple")) pop_blocking(shared, settings.consumer, work);
  if (work.call == "poll") {
    pull_consumer consumer{shared, settings.consumer};
    subscribe(consumer, work);
    start_threads(1, [&] {
      for (;;)
        work.listen(require(consumer.poll()));
    });
    await_stop();
  }
  push_consumer consumer{shared, settings.consumer};
  subscribe(consumer, work);
  consumer.on_message([&](std::span<const received_message> some) { return work.listen(some); });
  require(consumer.start());
  await_stop();
}

/// Keeps `width` requests in flight.
caf::behavior sending_actor(caf::event_based_actor* self, job* work, const message_producer& to) {
  const auto send_next = [=] {
    auto next = work->next_request();
    if (!work->number(next)) return false;
    auto& one = next.front();
    if (work->call == "batch")
      self->send(to, send_messages{std::move(next), {}, {}});
    else if (work->call == "oneway")
      self->send(to, send_message_oneway{std::move(one)});
    else if (work->call == "request")
      self->send(to, send_request{std::move(one), patience, {}});
    else if (work->is_transaction())
      self->send(to, send_transaction{std::move(one), local_transaction{[=](const std::string&) {
                                        return work->decision();
                                      }}});
    else
      self->send(to, send_message{std::move(one), {}, {}, work->call == "open"});
    return true;
  };
  const auto finish = [=](std::int64_t messages) {
    work->finish(messages);
    send_next();
  };
  self->set_error_handler([=](caf::error& error) {
    if (work->call != "rollback" || code_of(error) != errc::rolled_back) fail(sentence(error));
    finish(1);
  });
  while (work->call == "oneway" && send_next())
    work->finish();
  for (std::int32_t i = 0; i < work->width; ++i)
    send_next();
  return {
    [=](const sent_message& sent) {
      work->call == "recall" ? self->send(to, recall_delayed{sent.recall_handle}) : finish(1);
    },
    [=](const sent_messages& sent) { finish(std::ssize(sent.results)); },
    [=](const message_recalled&) { finish(1); },
    [=](const transaction_committed&) { finish(1); },
    [=](const received_reply&) { finish(1); },
  };
}

[[noreturn]] void send_with_actors(actor_client& shared, job& work) {
  auto config = shared.settings().producer;
  if (work.call == "oneway") { // it cannot block the sender, and would drop messages
    config.back_pressure_for_async_send_num = static_cast<std::int32_t>(2 * work.count);
    config.back_pressure_for_async_send_size = std::int64_t{1} << 30;
  }
  const auto sender = require(shared.spawn_producer(config));
  if (work.is_transaction())
    caf::anon_send(sender, answer_checks{[&](const received_message&) { return work.decision(); }});
  if (work.call == "request") {
    const message_listener replier =
      shared.system().spawn([=]() -> message_listener::behavior_type {
        return {[=](const received_message& request) -> consume_outcome {
          caf::anon_send(sender, send_reply{request, "reply"});
          return consume_status::success;
        }};
      });
    require(shared.spawn_consumer(shared.settings().consumer, {work.wanted}, replier));
  }
  await_start();
  shared.system().spawn(sending_actor, &work, sender);
  await_stop();
}

[[noreturn]] void consume_with_actors(actor_client& shared, job& work) {
  const auto& config = shared.settings().consumer;
  const message_listener single = shared.system().spawn([&]() -> message_listener::behavior_type {
    return {[&](const received_message& one) -> consume_outcome { return work.listen({&one, 1}); }};
  });
  const batch_listener several = shared.system().spawn([&]() -> batch_listener::behavior_type {
    return {[&](const message_batch& all) -> consume_outcome { return work.listen(all.messages); }};
  });
  await_start();
  if (work.call == "pop")
    require(shared.spawn_pop_consumer({.consumer_group = config.consumer_group,
                                       .from = config.from,
                                       .consume_thread_nums = work.width},
                                      {work.wanted}, single));
  else if (work.call == "batch-listener")
    require(shared.spawn_consumer(config, {work.wanted}, several));
  else
    require(shared.spawn_consumer(config, {work.wanted}, single));
  await_stop();
}

} // namespace

int main(int count, char** words) try {
  std::string line;
  if (count != 2 || !std::getline(std::cin, line))
    fail("usage: client_operations blocking|actors, with a job on standard input");
  job work{line};
  if (std::string_view{words[1]} == "blocking")
    work.sends() ? send_blocking(work) : consume_blocking(work);
  caf::actor_system_config config;
  caf::actor_system system{configure(config)};
  actor_client shared{system, work.settings()};
  work.sends() ? send_with_actors(shared, work) : consume_with_actors(shared, work);
} catch (const std::exception& error) {
  fail(error.what());
}
