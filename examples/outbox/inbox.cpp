// Bills orders until SIGINT or SIGTERM. A message that is stored once can still be delivered twice,
// so its key goes into the table inbox, in the same transaction as the bill.

#include <cafmq/client_settings.hpp>
#include <cafmq/message.hpp>
#include <cafmq/push_consumer.hpp>
#include <csignal>
#include <iostream>

#include "database.hpp"

namespace {

/// An exception rolls the transaction back, and the message comes again.
cafmq::consume_status bill(std::span<const cafmq::received_message> orders) {
  database tables{"billing.sqlite"};
  tables.run("BEGIN");
  for (const auto& order : orders) {
    const auto key = order.property(cafmq::property::deduplication_key);
    if (tables.run("INSERT OR IGNORE INTO inbox VALUES (?) RETURNING key", {key}).empty())
      std::clog << key << " is billed already\n";
    else
      tables.run("INSERT INTO bills VALUES (?)", {order.body()});
  }
  tables.run("COMMIT");
  return cafmq::consume_status::success;
}

} // namespace

int main() try {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGINT);
  ::sigaddset(&signals, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr); // before the client starts threads

  database tables{"billing.sqlite"};
  tables.run("CREATE TABLE IF NOT EXISTS inbox (key TEXT PRIMARY KEY)");
  tables.run("CREATE TABLE IF NOT EXISTS bills (line TEXT)");

  auto settings = cafmq::read_client_settings();
  settings.consumer.consumer_group = "billing";
  settings.consumer.from = cafmq::consume_from::first_offset;
  settings.consumer.consume_thread_nums = 1; // SQLite has one writer
  const cafmq::client client{settings.client};
  cafmq::push_consumer billing{client, settings.consumer};
  billing.on_message(bill);
  if (const auto done = billing.subscribe("orders"); !done)
    throw std::runtime_error{done.message()};
  if (const auto done = billing.start(); !done) throw std::runtime_error{done.message()};

  int signal = 0;
  ::sigwait(&signals, &signal);
} catch (const std::exception& problem) {
  std::cerr << problem.what() << '\n';
  return 1;
}
