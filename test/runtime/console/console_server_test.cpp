#include <atomic>
#include <chrono>
#include <cstring>
#include <doctest/doctest.h>
#include <fstream>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <vector>

#include "runtime/client/producer.hpp"
#include "runtime/console/console_server.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/node/node.hpp"

namespace console_server_test {

using namespace cafmq;

namespace {

settings with_console() {
  auto values = standalone_settings();
  values.console.listen_port = 0;
  return values;
}

httplib::Client browser(const web::console_server& console) {
  httplib::Client made{console.address()};
  made.set_read_timeout(20);
  return made;
}

/// A console and the node behind it.
struct served_node {
  explicit served_node(const settings& values = with_console()) : console(values) {
    console.show(running);
  }
  ~served_node() { console.leave(); }

  web::console_server console;
  node running{embedded_node_config()};
};

nlohmann::json json_at(httplib::Client& from, const std::string& path) {
  const auto answer = from.Get(path);
  REQUIRE(answer);
  INFO(answer->body);
  REQUIRE(answer->status == 200);
  return nlohmann::json::parse(answer->body);
}

} // namespace

TEST_CASE("console: probes tell a node that starts from one that serves") {
  web::console_server console{with_console()};
  auto probe = browser(console);
  CHECK(probe.Get("/health")->status == 200);
  CHECK(probe.Get("/ready")->status == 503);
  CHECK(probe.Get("/metrics")->status == 503);
  CHECK(probe.Get("/api/cluster")->status == 503);
  {
    const node running{embedded_node_config()};
    console.show(running);
    CHECK(probe.Get("/ready")->body == "ready\n");
    CHECK(probe.Get("/metrics")->body.find("cafmq_build_info") != std::string::npos);
    console.leave();
  }
  CHECK(probe.Get("/ready")->status == 503);
  CHECK(probe.Get("/health")->status == 200);
}

TEST_CASE("console: two nodes cannot share its port") {
  web::console_server console{with_console()};
  auto taken = with_console();
  const auto address = console.address();
  taken.console.listen_port =
    static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  CHECK_THROWS_AS(web::console_server{taken}, std::runtime_error);
}

TEST_CASE("console: what was sent is seen in its pages and figures") {
  served_node served;
  client_config config;
  config.namesrv_addr = {served.running.name_server_address()};
  producer sender{client{config}};
  REQUIRE(sender.send({{"orders"}, "two chairs"}));
  auto pages = browser(served.console);
  const auto cluster = json_at(pages, "/api/cluster");
  CHECK(cluster["brokers"].size() == 1);
  CHECK(cluster["brokers"][0]["acceptsMessages"] == true);
  CHECK(json_at(pages, "/api/topics?like=order")["topics"][0]["topic"] == "orders");
  const auto found = json_at(pages, "/api/messages?topic=orders");
  REQUIRE(found["messages"].size() == 1);
  CHECK(found["messages"][0]["body"] == "two chairs");
  const auto id = found["messages"][0]["msgId"].get<std::string>();
  CHECK(json_at(pages, "/api/message?id=" + id)["message"]["body"] == "two chairs");
  const auto metrics = pages.Get("/metrics")->body;
  CHECK(metrics.find(R"(topic="orders",is_system="false",message_type="normal"} 1)")
        != std::string::npos);
  CHECK(pages.Get("/api/topic?topic=none")->status == 404);
  CHECK(pages.Get("/api/messages?topic=orders&offset=x&queue=0")->status == 400);
}

TEST_CASE("console: a cluster without a broker is not well, and no change of it succeeds") {
  auto config = embedded_node_config();
  config.broker.reset();
  web::console_server console{with_console()};
  const node running{config};
  console.show(running);
  auto pages = browser(console);
  CHECK(json_at(pages, "/api/cluster")["findings"][0]["what"] == "no broker is registered");
  CHECK(pages.Get("/api/scheduled")->status == 409); // not an empty list
  CHECK(pages
          .Post("/api/plan", {{"X-CafMQ", "1"}},
                R"({"change": "user-create", "fields": {"username": "a", "password": "p"}})",
                "application/json")
          ->status
        == 409);
  console.leave();
}

TEST_CASE("console: pages that are asked for at once all get their answer, and soon") {
  served_node served;
  auto first = browser(served.console);
  json_at(first, "/api/settings");
  std::atomic<int> answered{0}, late{0};
  std::vector<std::thread> people;
  for (int i = 0; i < 8; ++i)
    people.emplace_back([&] {
      auto pages = browser(served.console);
      for (int turn = 0; turn < 40; ++turn) {
        const auto begin = std::chrono::steady_clock::now();
        const auto answer = pages.Get("/api/settings");
        if (answer && answer->status == 200 && answer->body.find("problem") == std::string::npos)
          ++answered;
        if (std::chrono::steady_clock::now() - begin > std::chrono::seconds{3}) ++late;
      }
    });
  for (auto& one : people)
    one.join();
  CHECK(answered == 320);
  CHECK(late == 0);
}

TEST_CASE("console: pages of other sites can neither read nor change anything") {
  served_node served;
  auto pages = browser(served.console);
  CHECK(pages.Get("/api/cluster", {{"Host", "evil.example"}})->status == 403);
  CHECK(pages.Get("/", {{"Host", "evil.example:9880"}})->status == 403);
  CHECK(pages.Get("/", {{"Host", "127.evil.example"}})->status == 403); // it may lead to 127.0.0.1
  CHECK(pages.Get("/", {{"Host", "localhost:9880"}})->status == 200);
  const auto* change = R"({"change": "topic-create", "fields": {"topic": "x"}})";
  CHECK(pages.Post("/api/plan", change, "text/plain")->status == 403);
  CHECK(pages.Post("/api/plan", {{"X-CafMQ", "1"}}, R"({"change": "node"})", "text/plain")->status
        == 400);
  CHECK(pages.Post("/api/plan", {{"X-CafMQ", "1"}}, "[", "application/json")->status == 400);
  CHECK(pages.Post("/api/apply", {{"X-CafMQ", "1"}}, change, "text/plain")->status
        == 400); // no plan
}

TEST_CASE("console: what has no end is cut off, before it fills the broker's memory") {
  web::console_server console{with_console()};
  const std::string part(16 * 1024, 'x');
  const auto bytes_taken = [&](const std::string& beginning, const std::string& more) {
    const auto place = parse_address(console.address().substr(std::strlen("http://")));
    const int socket = *dial(*place, std::chrono::seconds{1});
    std::size_t taken = 0;
    auto sent = ::send(socket, beginning.data(), beginning.size(), MSG_NOSIGNAL);
    for (; sent > 0 && taken < (64 << 20); taken += static_cast<std::size_t>(sent))
      sent = ::send(socket, more.data(), more.size(), MSG_NOSIGNAL);
    ::close(socket);
    return taken;
  };
  constexpr std::size_t system_buffers = 8 << 20; // it takes bytes that the console never reads
  CHECK(bytes_taken("GET /", part) < system_buffers);
  CHECK(bytes_taken("GET / HTTP/1.1\r\n", "a: b\r\nc: " + part.substr(0, 8'000) + "\r\n")
        < system_buffers);
  const std::string chunked = "POST /api/plan HTTP/1.1\r\nHost: localhost\r\nX-CafMQ: 1\r\n"
                              "Transfer-Encoding: chunked\r\n\r\n";
  CHECK(bytes_taken(chunked, "4000\r\n" + part + "\r\n") < 8 * (1 << 20) + system_buffers);
  CHECK(browser(console).Get("/health")->status == 200);
}

TEST_CASE("console: a file that is asked for in thousands of parts comes once") {
  web::console_server console{with_console()};
  auto pages = browser(console);
  const auto whole = pages.Get("/console.css")->body.size();
  std::string parts = "bytes=0-";
  for (int i = 0; i < 1'000; ++i)
    parts += ",0-";
  CHECK(pages.Get("/console.css", {{"Range", parts}})->body.size() == whole);
}

TEST_CASE("console: a browser on this machine does not wait for compression") {
  web::console_server console{with_console()};
  const auto answer = browser(console).Get("/console.css", {{"Accept-Encoding", "gzip, br"}});
  REQUIRE(answer);
  CHECK(answer->status == 200);
  CHECK_FALSE(answer->has_header("Content-Encoding"));
}

TEST_CASE("console: a change with a million levels is refused, and does not end the broker") {
  served_node served;
  const auto deep = std::string(1'000'000, '[') + std::string(1'000'000, ']');
  const auto answer =
    browser(served.console)
      .Post("/api/plan", {{"X-CafMQ", "1"}}, R"({"fields":)" + deep + "}", "application/json");
  REQUIRE(answer);
  CHECK(answer->status == 400);
}

TEST_CASE("console: those who connect and say nothing keep no probe waiting") {
  web::console_server console{with_console()};
  const auto place = parse_address(console.address().substr(std::strlen("http://")));
  std::vector<int> silent;
  for (int i = 0; i < 400; ++i) // more than it serves at once
    silent.push_back(*dial(*place, std::chrono::seconds{1}));
  const auto begin = std::chrono::steady_clock::now();
  CHECK(browser(console).Get("/health")->status == 200);
  CHECK(std::chrono::steady_clock::now() - begin < std::chrono::seconds{3});
  for (const int socket : silent)
    ::close(socket);
}

TEST_CASE("console: a compressed body is refused, since its size is unknown") {
  served_node served;
  auto pages = browser(served.console);
  pages.set_compress(true);
  const auto answer =
    pages.Post("/api/plan", {{"X-CafMQ", "1"}}, R"({"change": "node"})", "application/json");
  REQUIRE(answer);
  CHECK(answer->status == 415);
}

TEST_CASE("console: the settings page shows no password") {
  auto values = with_console();
  values.broker.init_authentication_user = "admin:first-secret";
  values.client.secret_key = "second-secret";
  served_node served{values};
  auto pages = browser(served.console);
  const auto shown = json_at(pages, "/api/settings").dump();
  CHECK(shown.find("broker.brokerName=broker-a") != std::string::npos);
  CHECK(shown.find("first-secret") == std::string::npos);
  CHECK(shown.find("second-secret") == std::string::npos);
}

TEST_CASE("console: browsers can encrypt, and are told when they should") {
  auto values = with_console();
  values.console.use_tls = true;
  web::console_server console{values};
  auto encrypted = browser(console);
  encrypted.enable_server_certificate_verification(false);
  CHECK(encrypted.Get("/health")->body == "alive\n");
  CHECK(encrypted.Get("/console.js")->status == 200);
  httplib::Client plain{"http" + console.address().substr(std::strlen("https"))};
  const auto answer = plain.Get("/");
  REQUIRE(answer);
  CHECK(answer->body.find("https://") != std::string::npos);
}

TEST_CASE("console: it does not agree to HTTP/2, which browsers and Prometheus offer") {
  auto values = with_console();
  values.console.use_tls = true;
  web::console_server console{values};
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context{SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free};
  const std::vector<unsigned char> offered{2, 'h', '2', 8, 'h', 't', 't', 'p', '/', '1', '.', '1'};
  REQUIRE(
    SSL_CTX_set_alpn_protos(context.get(), offered.data(), static_cast<unsigned>(offered.size()))
    == 0);
  const std::unique_ptr<BIO, void (*)(BIO*)> link{BIO_new_ssl_connect(context.get()), BIO_free_all};
  const auto address = console.address().substr(std::strlen("https://"));
  BIO_set_conn_hostname(link.get(), address.substr(0, address.find('/')).c_str());
  REQUIRE(BIO_do_handshake(link.get()) == 1);
  SSL* session = nullptr;
  BIO_get_ssl(link.get(), &session);
  const unsigned char* chosen = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(session, &chosen, &size);
  CHECK(size == 0);
}

TEST_CASE("console: a node that trusts no address needs users on loopback, too") {
  auto values = with_console();
  values.node.cluster_tls.mode = cluster_tls_mode::required;
  web::console_server console{values};
  auto anybody = browser(console);
  CHECK(anybody.Get("/api/cluster")->status == 403);
  CHECK(anybody.Post("/api/plan", {{"X-CafMQ", "1"}}, "{}", "application/json")->status == 403);
  CHECK(anybody.Get("/health")->status == 200);
}

TEST_CASE("console: with users, metrics need a login, but probes do not") {
  auto values = with_console();
  values.broker.acl_enable = true;
  values.console.metrics_token_file = "metrics-token-" + std::to_string(::getpid());
  std::ofstream{values.console.metrics_token_file} << "abc\n";
  auto config = embedded_node_config();
  config.broker->acl_enable = true;
  config.broker->init_authentication_user = "admin:secret";
  web::console_server console{values};
  const node running{config};
  console.show(running);
  auto anybody = browser(console), prometheus = browser(console), admin = browser(console);
  prometheus.set_bearer_token_auth("abc");
  admin.set_basic_auth("admin", "secret");
  for (const char* path : {"/metrics", "/api/cluster"}) {
    CHECK(anybody.Get(path)->status == 401);
    CHECK(admin.Get(path)->status == 200);
  }
  CHECK(prometheus.Get("/metrics")->status == 200);
  CHECK(prometheus.Get("/api/cluster")->status == 401);
  CHECK(anybody.Get("/ready")->body == "ready\n");
  std::remove(values.console.metrics_token_file.c_str());
  CHECK(prometheus.Get("/metrics")->status == 401);
  admin.set_basic_auth("admin", "wrong");
  CHECK(admin.Get("/metrics")->status == 401);
  console.leave();
}

TEST_CASE("console: beyond this machine it needs users, and these have roles") {
  auto values = with_console();
  values.console.bind_address = "0.0.0.0";
  {
    web::console_server open{values};
    auto anybody = browser(open);
    CHECK(anybody.Get("/")->status == 403);
    CHECK(anybody.Get("/health")->status == 200);
  }
  const std::string file = "console-users-" + std::to_string(::getpid());
  // openssl passwd -6 -salt sea secret
  std::ofstream{file} << "ben:viewer:$6$sea$hM5chn4nStwVyPcOMihRA.w6zkG3B/6CgWhAb7RlKktBCI4wF/"
                         "L9Qq8pMGgB9gw8TBhfaIxkHHfBeRqvbr8Xi0\n";
  values.console.users_file = file;
  served_node served{values};
  auto pages = browser(served.console);
  CHECK(pages.Get("/api/cluster")->status == 401);
  CHECK(pages.Get("/api/cluster")->has_header("WWW-Authenticate"));
  pages.set_basic_auth("ben", "secret");
  CHECK(pages.Get("/api/cluster")->status == 200);
  CHECK(pages.Post("/api/plan", {{"X-CafMQ", "1"}}, "{}", "application/json")->status == 403);
  std::remove(file.c_str());
  CHECK(pages.Get("/api/cluster")->status == 200); // as when an editor replaces it
  values.console.users_file = "missing";
  CHECK_THROWS_AS(web::console_server{values}, std::runtime_error);
}

} // namespace console_server_test
