// Orders are in the shop's database and in its topic, or in neither, wherever the shop dies. This
// program lets it die at each step, and compares both in the end.

#include <cafmq/admin.hpp>
#include <cafmq/node.hpp>
#include <cafmq/producer.hpp>
#include <cafmq/push_consumer.hpp>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <iostream>
#include <mutex>
#include <set>
#include <spawn.h>
#include <sqlite3.h>
#include <stdexcept>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

using namespace std::chrono_literals;
using cafmq::transaction_state;

namespace {

/// The table of orders. Whoever writes the id of a message first decides about it: the shop, that
/// it is an order, or a check, that it will never be one. So a check needs not know whether the
/// shop is still at work.
class order_table {
public:
  explicit order_table(const std::string& file) {
    if (sqlite3_open(file.c_str(), &database_) != SQLITE_OK) fail();
    sqlite3_busy_timeout(database_, 10'000);
    run("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT)");
  }
  ~order_table() { sqlite3_close(database_); }
  order_table(const order_table&) = delete;
  order_table& operator=(const order_table&) = delete;

  void begin() { run("BEGIN IMMEDIATE"); }
  void commit() { run("COMMIT"); }
  /// False when a check was here first.
  bool add(const std::string& id, const std::string& item) {
    run("INSERT OR IGNORE INTO orders VALUES ('" + id + "', '" + item + "')");
    return sqlite3_changes(database_) > 0;
  }
  /// Whether it is an order; if it is none now, it never will be.
  bool settle(const std::string& id) {
    run("INSERT OR IGNORE INTO orders VALUES ('" + id + "', NULL)");
    return !ids("id = '" + id + "' AND").empty();
  }
  std::set<std::string> ids(const std::string& which = {}) {
    std::set<std::string> found;
    const auto add_row = [](void* to, int, char** values, char**) {
      static_cast<std::set<std::string>*>(to)->insert(values[0]);
      return 0;
    };
    const auto query = "SELECT id FROM orders WHERE " + which + " item IS NOT NULL";
    if (sqlite3_exec(database_, query.c_str(), add_row, &found, nullptr) != SQLITE_OK) fail();
    return found;
  }

private:
  void run(const std::string& statement) {
    if (sqlite3_exec(database_, statement.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) fail();
  }
  [[noreturn]] void fail() { throw std::runtime_error{sqlite3_errmsg(database_)}; }

  sqlite3* database_ = nullptr;
};

cafmq::client connect(const std::string& address) {
  cafmq::client_config config;
  config.namesrv_addr = {address};
  return cafmq::client{config};
}

/// Every producer of the group can answer, since all of them see the table.
void answer_checks(cafmq::producer& shop, order_table& table) {
  shop.answer_checks([&](const cafmq::received_message& order) {
    return table.settle(order.msg_id()) ? transaction_state::commit : transaction_state::rollback;
  });
}

constexpr int steps = 6; ///< at which it can die, and once it does not

/// Takes ten orders, and dies with the sixth.
void run_shop(const std::string& address, const std::string& file, int dies_at) {
  const auto client = connect(address);
  cafmq::producer shop{client, {.producer_group = "shop"}};
  order_table table{file};
  answer_checks(shop, table);
  for (int i = 0; i < 10; ++i) {
    const auto reach = [&](int step) {
      if (i == 5 && step == dies_at) ::kill(::getpid(), SIGKILL);
    };
    const auto item = "book " + std::to_string(i);
    reach(0);
    const auto ended = shop.send_in_transaction({{"orders"}, item}, [&](const std::string& id) {
      reach(1);
      table.begin();
      const bool is_order = table.add(id, item);
      reach(2);
      table.commit();
      reach(3);
      return is_order ? transaction_state::commit : transaction_state::rollback;
    });
    if (!ended) throw std::runtime_error{ended.message()};
    reach(4);
  }
}

void run_in_process(const std::string& address, const std::string& file, int dies_at) {
  const auto step = std::to_string(dies_at);
  const char* command[] = {"shop", address.c_str(), file.c_str(), step.c_str(), nullptr};
  pid_t shop = 0;
  if (::posix_spawn(&shop, "/proc/self/exe", nullptr, nullptr, const_cast<char**>(command), environ)
      != 0)
    throw std::runtime_error{"the shop does not start"};
  int status = 0;
  ::waitpid(shop, &status, 0);
  std::cout << "a shop " << (WIFSIGNALED(status) ? "died at step " + step : "took all its orders")
            << '\n';
}

} // namespace

int main(int count, char** words) {
  if (count == 4) {
    run_shop(words[1], words[2], std::stoi(words[3]));
    return 0;
  }
  const auto file = std::filesystem::temp_directory_path()
                    / ("cafmq-orders-" + std::to_string(::getpid()) + ".sqlite");
  auto settings = cafmq::embedded_node_config();
  settings.broker->transaction_timeout = 500ms; // in real life: 6 s
  cafmq::node node{settings};
  const auto address = node.name_server_address();
  for (int step = 0; step < steps; ++step)
    run_in_process(address, file, step);

  // What the dead ones have left open, another shop ends.
  const auto client = connect(address);
  order_table table{file};
  cafmq::producer shop{client, {.producer_group = "shop"}};
  answer_checks(shop, table);

  std::mutex mutex;
  std::set<std::string> consumed;
  cafmq::consumer_config reading;
  reading.consumer_group = "billing";
  reading.from = cafmq::consume_from::first_offset;
  cafmq::push_consumer billing{client, reading};
  if (!billing.subscribe("orders")) return 1;
  billing.on_message([&](std::span<const cafmq::received_message> orders) {
    std::lock_guard lock{mutex};
    for (const auto& order : orders)
      consumed.insert(order.msg_id());
    return cafmq::consume_status::success;
  });
  if (!billing.start()) return 1;

  cafmq::admin admin{client};
  bool is_same = false;
  for (const auto end = std::chrono::steady_clock::now() + 30s;
       !is_same && std::chrono::steady_clock::now() < end; std::this_thread::sleep_for(50ms)) {
    const auto waiting = admin.open_transactions();
    std::lock_guard lock{mutex};
    is_same =
      waiting && waiting->unreachable.empty() && waiting->open == 0 && consumed == table.ids();
  }
  billing.close();
  std::cout << table.ids().size() << " orders in the table, " << consumed.size()
            << " in the topic: " << (is_same ? "the same" : "not the same") << '\n';
  std::filesystem::remove(file);
  return is_same ? 0 : 1;
}
