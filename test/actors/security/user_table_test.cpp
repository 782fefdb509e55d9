#include <array>
#include <doctest/doctest.h>
#include <random>

#include "actors/security/user_store.hpp"
#include "actors/security/user_table.hpp"
#include "messages/errors.hpp"
#include "messages/remoting/access_bodies.hpp"

namespace user_table_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

void put(user_table& table, const access_user& user, std::int64_t time, const char* origin = "a") {
  table.change("anna", &user, {time, origin});
}

/// users.json as version 1.0 wrote it.
std::string unversioned_file(const std::string& password) {
  return R"({"acls":[{"policies":[{"entries":[{"actions":[],"decision":"Allow",
    "resource":"Topic:a b","sourceIps":["10.0.0.1;10.0.0.2"]}],"policyType":"Custom"}],
    "subject":"User:anna"}],"users":[{"password":")"
         + password + R"(","userStatus":"enable","userType":"Normal","username":"anna"}]})";
}

} // namespace

TEST_CASE("user_table: a policy from one broker does not undo a change of status at another") {
  user_table one;
  put(one, {"old"}, 10);
  auto other = one;
  put(one, {.secret = "new", .is_enabled = false}, 20);
  put(other, {.secret = "old", .entries = {{"Topic:orders", may_publish}}}, 30, "b");
  CHECK(one.merge(other) == std::vector<std::string>{"anna"});
  CHECK(one.list().users.at("anna")
        == access_user{"new", false, false, {}, {{"Topic:orders", may_publish}}});
}

TEST_CASE("user_table: a deletion beats later updates, and a clock that is behind still wins") {
  user_table one;
  put(one, {.secret = "old", .entries = {{"*", may_all}}}, 1'000);
  auto other = one;
  one.change("anna", nullptr, {5, "a"});
  put(other, {.secret = "new", .entries = {{"*", may_all}}}, 2'000, "b");
  const auto stale = other;
  other.merge(one);
  CHECK(other.list().users.empty());
  put(one, {"again"}, 6);
  one.merge(stale);
  CHECK(one.list().users.at("anna") == access_user{"again"});
}

TEST_CASE("user_table: tables converge, whatever is changed and merged in whichever order") {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random{seed};
    std::array<user_table, 3> tables;
    for (int step = 0; step < 60; ++step) {
      const auto at = random() % tables.size();
      auto& table = tables.at(at);
      const auto name = std::to_string(random() % 3);
      const auto known = table.list().users.find(name);
      auto user = known == table.list().users.end() ? access_user{"s"} : known->second;
      const auto choice = random() % 6;
      if (choice == 0) user.secret = std::to_string(step);
      if (choice == 1) user.is_enabled = !user.is_enabled;
      if (choice == 2) user.entries = {{"Topic:" + std::to_string(random() % 3), may_publish}};
      const change_stamp now{static_cast<std::int64_t>(random() % 50), std::to_string(at)};
      if (choice < 4)
        table.change(name, choice == 3 ? nullptr : &user, now);
      else
        table.merge(*user_table::read(tables.at(random() % tables.size()).text()));
    }
    auto forwards = tables[0], backwards = tables[2];
    for (std::size_t i = 0; i < tables.size(); ++i) {
      forwards.merge(tables.at(i));
      backwards.merge(tables.at(2 - i));
    }
    CHECK_MESSAGE(forwards.text() == backwards.text(), seed);
  }
}

TEST_CASE("user_table: files without versions open, the newest wins, and each change beats them") {
  constexpr wall_time_ms now = 1'700'000'000'000;
  auto older = *user_table::read(unversioned_file("older"), now - 60'000);
  const auto newer = *user_table::read(unversioned_file("newer"), now + 60'000);
  older.merge(newer);
  CHECK(older.list().users.at("anna").secret == "newer");
  CHECK(older.list().users.at("anna").entries.at(0).sources == "10.0.0.1;10.0.0.2");
  CHECK(*remoting::read_access_file(older.text()) == older.list());
  user_table changed;
  put(changed, {"changed"}, now);
  older.merge(changed);
  CHECK(older.list().users.at("anna").secret == "changed");
  for (const auto* text : {"", "{}", R"({"users":[],"versions":{"anna":1}})"})
    CHECK_FALSE_MESSAGE(user_table::read(text), text);
}

TEST_CASE("user_store: a faulty plain_acl.yml stops the start, and changes nothing later") {
  caf::expected<std::string> file = make_error(errc::io_error, "acl.yml does not exist");
  user_sources sources;
  sources.plain_acl_path = "acl.yml";
  sources.read_plain_acl = [&] { return file; };
  sources.load = [] {
    return caf::expected<std::optional<stored_text>>{std::optional<stored_text>{}};
  };
  const auto missing = file;
  CHECK(sentence(user_store::open(sources).error()) == "acl.yml does not exist");
  file = std::string{"accounts: 1"};
  CHECK(sentence(user_store::open(sources).error()).starts_with("acl.yml: line 1"));
  file = std::string{"accounts: [{accessKey: anna, secretKey: s}]"};
  auto store = *user_store::open(sources);
  const auto users_after = [&](const caf::expected<std::string>& next) {
    file = next;
    store.look_at_files();
    return store.desk()->rules()->users.size();
  };
  CHECK(users_after(std::string{"accounts: 1"}) == 1);
  CHECK(users_after(missing) == 1); // an editor may be replacing it
  CHECK(users_after(missing) == 0);
}

TEST_CASE("user_table: no number of later deletions brings a user or a policy back") {
  user_table one;
  const access_user bert{"secret"};
  one.change("bert", &bert, {1, "a"});
  put(one, {.secret = "s", .entries = {{"*", may_all}}}, 2);
  const auto stale = one;
  one.change("bert", nullptr, {3, "a"});
  access_user anna{"s"};
  for (int i = 0; i < 1'100; ++i)
    anna.entries.push_back({"Topic:" + std::to_string(i), may_publish});
  put(one, anna, 4);
  put(one, {"s"}, 5);
  std::string deleted = R"({"users":[],"versions":{)";
  for (int i = 0; i < 10'100; ++i)
    deleted.append("\"")
      .append(std::to_string(i))
      .append(R"(":{"time":9,"origin":"","parts":{}},)");
  deleted.back() = '}';
  one.merge(*user_table::read(deleted + "}"));
  CHECK(one.merge(stale).empty());
  CHECK(one.list().users.size() == 1);
  CHECK(one.list().users.at("anna").entries.empty());
}

} // namespace user_table_test
