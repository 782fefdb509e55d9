// A shop that stores each order and its message in one transaction, and sends the message
// afterwards. After a failure or a restart it sends messages again. The topic deduplicates, so it
// stores each of them once. It takes orders until SIGINT or SIGTERM.

#include <cafmq/client_settings.hpp>
#include <cafmq/producer.hpp>
#include <chrono>
#include <csignal>
#include <ctime>
#include <iostream>
#include <thread>

#include "database.hpp"

namespace {

class shop {
public:
  explicit shop(const cafmq::client& client) : producer_{client, {.producer_group = "shop"}} {
    tables_.run("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY AUTOINCREMENT, cents)");
    tables_.run("CREATE TABLE IF NOT EXISTS outbox (id INTEGER PRIMARY KEY, body TEXT)");
  }

  void take_order() {
    tables_.run("BEGIN");
    tables_.run("INSERT INTO orders (cents) VALUES (100 + abs(random() % 9900))");
    tables_.run("INSERT INTO outbox SELECT id, id || ' ' || cents FROM orders"
                " WHERE id = last_insert_rowid()");
    tables_.run("COMMIT");
  }

  /// Returns whether all messages are acknowledged. The next call repeats a send that has failed.
  bool send_pending() {
    for (const auto& row :
         tables_.run("SELECT id, body FROM outbox WHERE id > ? ORDER BY id", {last_sent_})) {
      cafmq::message order{{"orders"}, row[1]};
      order.set(cafmq::property::deduplication_key, "order-" + row[0]);
      const auto sent = producer_.send(order);
      if (!sent) {
        std::clog << "a send has failed: " << sent.message() << '\n';
        return false;
      }
      if (sent->is_repeat()) std::clog << "order-" << row[0] << " is stored already\n";
      last_sent_ = row[0];
    }
    return true;
  }

  /// A repeat does no harm, so this need not follow each send.
  void delete_sent() { tables_.run("DELETE FROM outbox WHERE id <= ?", {last_sent_}); }

private:
  database tables_{"shop.sqlite"};
  cafmq::producer producer_;
  std::string last_sent_ = "0";
};

} // namespace

int main() try {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGINT);
  ::sigaddset(&signals, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr); // before the client starts threads

  const cafmq::client client{cafmq::read_client_settings().client};
  shop books{client};
  constexpr std::timespec between_orders{0, 20'000'000};
  for (int count = 1; ::sigtimedwait(&signals, nullptr, &between_orders) < 0; ++count) {
    books.take_order();
    books.send_pending();
    if (count % 1000 == 0) books.delete_sent();
  }
  while (!books.send_pending())
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  books.delete_sent();
} catch (const std::exception& problem) {
  std::cerr << problem.what() << '\n';
  return 1;
}
