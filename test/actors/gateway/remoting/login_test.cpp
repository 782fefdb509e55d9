#include <doctest/doctest.h>
#include <random>

#include "actors/client/remoting/remote_requests.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/remoting/send_translation.hpp"
#include "actors/security/access_replicas.hpp"
#include "messages/remoting/login.hpp"
#include "messages/remoting/signature.hpp"
#include "support/store_stage.hpp"

namespace login_test {

using namespace cafmq;
using gateway::client_transport;

namespace {

constexpr std::int32_t create = 3'001, update = 3'002, erase = 3'003;

/// Our client's end of a connection, and a session at a broker that stores whatever it gets.
struct stage : test::access_replicas {
  stage() {
    in_sync = {1};
    start(1);
    REQUIRE(change(1, create, "anna", R"({"password":"p","userType":"Super"})").code == 0);
  }

  void connect(client_transport transport) {
    const auto broker = system.spawn([this]() -> caf::behavior {
      return {[this](const local_send& one) {
        stored.emplace_back(one.drafts.view());
        return send_receipt{send_status::send_ok, {}, {1000}};
      }};
    });
    session = gateway::spawn_broker_session(system.system(),
                                            {.client = socket.as<gateway::client_connection>(),
                                             .broker = caf::actor_cast<gateway_host_handle>(broker),
                                             .facts = {"shop", "broker-a", 0x7F000001, 10911, 1, 2},
                                             .clock = [] { return wall_time_ms{1'000}; },
                                             .keys = {1, 2, 3, 4},
                                             .access = replicas.at(1).keeper,
                                             .place = {.transport = transport}});
  }

  void log_in(const std::string& secret = "p") {
    calls.emplace(remote::credentials{"anna", secret, true});
    calls->log_in(
      [this](remote::frames_to_send frame) { unsent.push_back(std::move(frame).joined()); });
    carry();
  }

  void carry() {
    while (!unsent.empty()) {
      socket.forget();
      for (auto& frame : std::exchange(unsent, {}))
        system.send(session, gateway::client_input{sent.emplace_back(std::move(frame))});
      for (const auto& output : socket.received<gateway::client_output>())
        REQUIRE(calls->take({output.frames}, [](const remoting::command&) {}));
    }
  }

  caf::expected<send_receipt> send() {
    caf::expected<send_receipt> result = make_error(errc::request_timeout);
    unsent.push_back(
      calls
        ->ask(remote::call_of(batch, calls->is_logged_in()),
              [&](const remoting::command& answer) { result = remote::receipt_in(answer); })
        .joined());
    carry();
    return result;
  }

  bool was_signed() { return reader.read(sent.back())->find(remoting::signature_field) != nullptr; }

  local_send batch = test::batch_of("orders", 0, {"one", "a second", ""});
  test::probe socket = system.spawn_probe();
  gateway::client_session session;
  std::optional<remote::remote_calls> calls;
  std::vector<std::vector<char>> unsent, sent;
  std::vector<std::string> stored;
  remoting::command_reader reader;
};

} // namespace

TEST_CASE_FIXTURE(stage, "login: records without a signature are stored as a signed batch is") {
  connect(client_transport::clear_text);
  log_in();
  const auto by_signature = send();
  CHECK(was_signed());
  connect(client_transport::encrypted);
  log_in();
  const auto by_login = send();
  CHECK_FALSE(was_signed());
  CHECK(reader.read(sent.back())->body == batch.drafts.view());
  REQUIRE((by_signature && by_login));
  CHECK(stored.at(0) == stored.at(1));
  CHECK(by_login->later_positions.size() == 2);
  CHECK(by_login->later_positions == by_signature->later_positions);
}

TEST_CASE_FIXTURE(stage, "login: each request is judged by the users of its moment") {
  connect(client_transport::encrypted);
  log_in();
  const std::pair<std::string, bool> changes[] = {
    {R"({"userStatus":"disable"})", false}, {R"({"userStatus":"enable"})", true},
    {R"({"password":"other"})", false},     {R"({"password":"p"})", true},
    {R"({"userType":"Normal"})", false},    {R"({"userType":"Super"})", true}};
  for (const auto& one : changes) {
    INFO(one.first);
    REQUIRE(change(1, update, "anna", one.first).code == 0);
    CHECK(static_cast<bool>(send()) == one.second);
  }
  REQUIRE(change(1, erase, "anna").code == 0);
  CHECK(code_of(send().error()) == errc::no_permission);
  CHECK_FALSE(was_signed());
}

TEST_CASE_FIXTURE(stage, "login: a wrong secret, and the frames of another connection, fail") {
  connect(client_transport::encrypted);
  log_in("wrong");
  CHECK_FALSE(calls->is_logged_in());
  sent.clear();
  log_in();
  REQUIRE(send());
  connect(client_transport::encrypted);
  unsent = std::exchange(sent, {});
  carry();
  CHECK(stored.size() == 1);
  CHECK(code_of(send().error()) == errc::no_permission);
}

TEST_CASE("login: a damaged batch of records is refused, or read as whole records") {
  std::mt19937 random{1};
  unique_key_source keys{1, 2, 3, 4};
  remoting::command_reader reader;
  const auto batch = test::batch_of("orders", 0, test::numbered(0, 3));
  const auto request = remote::call_of(batch, true);
  int refused = 0;
  for (int round = 0; round < 2'000; ++round) {
    std::string body{batch.drafts.view()};
    body[random() % body.size()] = static_cast<char>(random());
    if (round % 4 == 0) body.resize(random() % body.size());
    std::vector<char> frame;
    remoting::append_request(frame, remoting::header_format::binary, request.code, 1, 0,
                             request.fields, body);
    const auto read = gateway::read_send(*reader.read(frame), {"shop", "broker-a"}, keys, 1'000);
    if (read)
      REQUIRE(
        validate_drafts(read->drafts, "orders", std::get<local_send>(read->letter).count, {}));
    refused += read ? 0 : 1;
  }
  CHECK((refused > 400 && refused < 1'600));
}

} // namespace login_test
