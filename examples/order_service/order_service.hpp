// An order service. It takes the commands "place ID" and "pay ID" from the topic `commands`, and
// cancels an order that is not paid in time. It publishes each change once, to the topic `events`.

#pragma once

#include <cafmq/actor_client.hpp>
#include <sstream>

#include "../outbox/database.hpp"

using std::chrono::seconds;
using order_actor = cafmq::message_listener::extend<caf::reacts_to<caf::tick_atom>>;

class order_service : public order_actor::base {
public:
  order_service(caf::actor_config& config, database* db, const cafmq::message_producer& producer,
                seconds time_to_pay)
      : order_actor::base{config}, db_{*db}, producer_{producer}, time_to_pay_{time_to_pay} {}

  behavior_type make_behavior() override {
    db_.run("CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, state, timer)");
    db_.run("CREATE TABLE IF NOT EXISTS outbox (task, id, event)");
    relay(); // what an earlier run has left
    return {[this](const cafmq::received_message& command) { return handle(command); },
            [this](caf::tick_atom) { relay(); }};
  }

private:
  /// A command can come twice, and a timer can fire although its order is paid.
  cafmq::consume_outcome handle(const cafmq::received_message& command) {
    std::string verb, id;
    std::istringstream{std::string{command.body()}} >> verb >> id;
    const auto found = db_.run("SELECT state FROM orders WHERE id = ?", {id});
    const std::string state = found.empty() ? "unknown" : found[0][0];
    if (verb == "place" && state == "unknown") change(id, "placed", {"publish", "set timer"});
    if (verb == "pay" && state == "placed") change(id, "paid", {"publish", "recall timer"});
    if (verb == "expire" && state == "placed") change(id, "cancelled", {"publish"});
    const bool needs_refund = verb == "pay" && (state == "unknown" || state == "cancelled");
    return needs_refund ? cafmq::consume_status::reconsume_later : cafmq::consume_status::success;
  }

  /// One transaction stores the state and the tasks, so a crash loses both or neither.
  void change(const std::string& id, const std::string& state,
              const std::vector<const char*>& tasks) {
    db_.run("BEGIN");
    db_.run("INSERT OR IGNORE INTO orders VALUES (?, '', '')", {id});
    db_.run("UPDATE orders SET state = ? WHERE id = ?", {state, id});
    const auto body = state + " " + id;
    for (const char* task : tasks)
      db_.run("INSERT INTO outbox VALUES (?, ?, ?)", {task, id, body});
    db_.run("COMMIT");
    if (!is_relaying_) relay();
  }

  /// Works through the outbox in order. It repeats a send until that is acknowledged.
  void relay() {
    const auto rows = db_.run("SELECT task, id, event, timer FROM outbox JOIN orders USING (id)"
                              " ORDER BY outbox.rowid LIMIT 1");
    is_relaying_ = !rows.empty();
    if (!is_relaying_) return;
    const std::string task = rows[0][0], id = rows[0][1], event = rows[0][2], timer = rows[0][3];
    if (task == "recall timer")
      return request(producer_, caf::infinite, cafmq::recall_delayed{timer})
        .then([this](const cafmq::message_recalled&) { finish_task(); },
              [this](const caf::error&) { finish_task(); }); // `handle` will ignore the timer
    cafmq::message content{{"events"}, event};
    content.set(cafmq::property::deduplication_key, event);
    if (task == "set timer")
      content = cafmq::message{{"commands"}, "expire " + id}.set_delay(time_to_pay_);
    const auto on_sent = [=, this](const cafmq::sent_message& sent) {
      if (task == "set timer")
        db_.run("UPDATE orders SET timer = ? WHERE id = ?", {sent.recall_handle, id});
      finish_task();
    };
    request(producer_, caf::infinite, cafmq::send_message{content, id})
      .then(on_sent,
            [this](const caf::error&) { delayed_send(this, seconds{1}, caf::tick_atom_v); });
  }

  void finish_task() {
    db_.run("DELETE FROM outbox WHERE rowid = (SELECT min(rowid) FROM outbox)");
    relay();
  }

  database& db_;
  cafmq::message_producer producer_;
  seconds time_to_pay_;
  bool is_relaying_ = false;
};

inline void start_orders(cafmq::actor_client& client, database& db, seconds time_to_pay) {
  const auto producer = client.spawn_producer();
  if (!producer) throw std::runtime_error{client.system().render(producer.error())};
  const cafmq::message_listener orders =
    client.system().spawn<order_service>(&db, *producer, time_to_pay);
  auto config = client.settings().consumer;
  config.consumer_group = "orders";
  config.orderly = true;          // commands with one key come in their order
  config.max_reconsume_times = 2; // then a command becomes a dead letter
  const auto consumer = client.spawn_consumer(config, {{{"commands"}}}, orders);
  if (!consumer) throw std::runtime_error{client.system().render(consumer.error())};
}
