// `cafmq cluster init`: the folders that it writes. test/installing/three-machines installs them.

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>

#include "runtime/net/certificate.hpp"
#include "support/child_process.hpp"
#include "support/places.hpp"

namespace cluster_init_test {

using namespace std::chrono_literals;
using nlohmann::json;
using words = std::vector<std::string>;
namespace fs = std::filesystem;

const std::string a = "192.0.2.1", b = "192.0.2.2", c = "192.0.2.3", d = "192.0.2.4";
const std::string three = a + "," + b + "," + c;

struct folders {
  cafmq::test::temporary_directory directory;
  std::string root = directory / "cluster";
  std::string said;

  static std::string text_of(const fs::path& file) {
    std::ifstream in{file};
    return {std::istreambuf_iterator<char>{in}, {}};
  }
  int run(words line) {
    const auto errors = directory / "errors";
    fs::remove(errors);
    line.insert(line.begin(), cafmq::test::program);
    const auto done = cafmq::test::run(std::move(line), 120s, errors);
    said = text_of(errors);
    for (const auto& one : done.lines)
      said += one + "\n";
    return done.exit_code;
  }
  int init(words options) {
    options.insert(options.begin(), {"cluster", "init", root});
    return run(std::move(options));
  }
  bool says(const std::string& part) const { return said.find(part) != std::string::npos; }
  json node(const std::string& host, const std::string& name) const {
    return json::parse(text_of(fs::path{root} / host / (name + ".json")));
  }
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> texts;
    for (const auto& entry : fs::recursive_directory_iterator{root})
      if (entry.is_regular_file()) texts[fs::relative(entry, root)] = text_of(entry);
    return texts;
  }
};

TEST_CASE_FIXTURE(folders, "cluster init: each machine gets its own key, and no other") {
  REQUIRE_MESSAGE(init({"--hosts", three, "--balancer", "mq.example.com"}) == 0, said);
  const auto all = files();
  for (const auto& host : {a, b, c}) {
    words keys;
    for (const auto& [path, text] : all)
      if (path.starts_with(host) && text.find("PRIVATE KEY") != std::string::npos)
        keys.push_back(path);
    const auto stem = std::string{host}.append("/security/nodes/").append(host);
    CHECK(keys == words{stem + ".key"});
    const auto certificate = cafmq::certificates_in(all.at(stem + ".pem")).at(0);
    CHECK(cafmq::is_for_host(*certificate, host));
    CHECK(cafmq::is_for_host(*certificate, "mq.example.com"));
    CHECK(fs::status(fs::path{root} / host).permissions() == fs::perms::owner_all);
    CHECK(node(host, "name-server")["namesrv"]["proxyAdvertisedAddress"] == "mq.example.com:8080");
    CHECK(node(host, "broker-a")["broker"]["minInSyncReplicas"] == 2);
    CHECK(all.at("operator/haproxy.cfg").find(host + ":8080") != std::string::npos);
  }
  REQUIRE(init({}) == 0);
  CHECK(files() == all);
}

TEST_CASE_FIXTURE(folders, "cluster init: a replacement keeps all secrets and edited settings") {
  REQUIRE(init({"--hosts", three, "--zones", "x,y,z"}) == 0);
  for (const auto& host : {a, b, c}) {
    auto edited = node(host, "broker-a");
    edited["store"]["flushDiskType"] = "SYNC_FLUSH";
    std::ofstream{fs::path{root} / host / "broker-a.json"} << edited;
  }
  const auto before = files();
  REQUIRE_MESSAGE(init({"--hosts", d + "," + a + "," + b}) == 0, said);
  CHECK(says("controller replace " + c + ":9878 " + d + ":9878"));
  const auto after = files();
  for (const auto& [path, text] : before)
    if (path.ends_with(".key") || path.ends_with("password")) CHECK(after.at(path) == text);
  const auto replica = node(d, "broker-a");
  CHECK(replica["broker"]["brokerId"] == 3);
  CHECK(replica["broker"]["zoneName"] == "z");
  CHECK(replica["store"]["flushDiskType"] == "SYNC_FLUSH");
  CHECK(replica["node"]["tlsServerKeyPath"] == "/etc/cafmq/security/nodes/" + d + ".key");
  CHECK(node(d, "name-server")["controller"]["controllerId"] == 4);
  CHECK(node(a, "name-server")["controller"]["controllerJoin"] == true);
  CHECK(node(a, "broker-a")["broker"]["controllerAddr"].back() == d + ":9878");
}

TEST_CASE_FIXTURE(folders, "cluster init: a replacement gets the settings of its predecessor") {
  REQUIRE(init({"--hosts", three}) == 0);
  auto edited = node(a, "broker-a");
  edited["store"]["storePathRootDir"] = "/srv/store";
  std::ofstream{fs::path{root} / a / "broker-a.json"} << edited;
  REQUIRE_MESSAGE(init({"--hosts", d + "," + b + "," + c}) == 0, said);
  CHECK(node(d, "broker-a")["store"]["storePathRootDir"] == "/srv/store");
}

TEST_CASE_FIXTURE(folders, "cluster init: a new broker name goes to the emptiest machines") {
  REQUIRE(init({"--hosts", three, "--tier", "s3://bucket/mq"}) == 0);
  REQUIRE_MESSAGE(init({"--hosts", three + "," + d, "--brokers", "broker-b"}) == 0, said);
  CHECK(node(d, "broker-b")["broker"]["listenPort"] == 10921);
  CHECK(node(d, "broker-b")["store"]["tieredStoreFilePath"] == "s3://bucket/mq");
  CHECK_FALSE(node(d, "name-server").contains("controller"));
  CHECK_FALSE(files().contains(d + "/broker-a.json"));
  CHECK_FALSE(files().contains(c + "/broker-b.json"));
  CHECK(node(c, "broker-a")["broker"]["namesrvAddr"].size() == 4);
}

TEST_CASE_FIXTURE(folders, "cluster init: a mistake is named, and changes nothing") {
  CHECK(init({"--hosts", a + "," + b}) == 2);
  CHECK_FALSE(fs::exists(root));
  REQUIRE(init({"--hosts", three, "--tier", "/shared"}) == 0);
  const auto before = files();
  const auto with_repeat = a + "," + b + "," + a;
  for (const auto& [options, reason] : std::map<words, std::string>{
         {{"--hosts", with_repeat}, "named twice"},
         {{"--hosts", three + ",../x"}, "is not a DNS name"},
         {{"--hosts", three + ",it's"}, "is not a DNS name"},
         {{"--hosts", three + ",192.0.2.300"}, "is not a DNS name"},
         {{"--hosts", three + ":9876"}, "without a port"},
         {{"--hosts", a + ",192.0.2.8,192.0.2.9"}, "one at a time"},
         {{"--hosts", three, "--zones", "x,y"}, "one zone for each"},
         {{"--brokers", "name-server"}, "cannot be a broker name"},
         {{"--brokers", "controller"}, "is reserved"},
         {{"--hosts", three + ",localhost,127.0.0.1"}, "the same machine"},
         {{"--tier", "shared"}, "an absolute path"},
         {{"--balancer", a}, "a name of its own"},
         {{"--tier", "/other"}, "already uses"}}) {
    CHECK(init(options) == 2);
    CHECK_MESSAGE(says(reason), said);
  }
  CHECK(files() == before);
  fs::remove(fs::path{root} / "operator/security/admin-password");
  CHECK((init({}) == 2 && says("admin-password is missing")));
  fs::remove(fs::path{root} / "operator/layout.json");
  CHECK(init({"--hosts", three}) == 2);
}

TEST_CASE_FIXTURE(folders, "cluster init: a layout that is cut short or lacks a value is refused") {
  REQUIRE(init({"--hosts", three}) == 0);
  const auto file = fs::path{root} / "operator/layout.json";
  const auto sound = text_of(file);
  const auto values = json::parse(sound).flatten();
  for (const auto& item : values.items()) {
    const auto& key = item.key();
    auto damaged = values;
    damaged[key] = nullptr;
    std::ofstream{file} << damaged.unflatten();
    CHECK_MESSAGE((init({}) == 2 && says("is damaged")), key);
  }
  std::ofstream{file} << sound.substr(0, sound.size() / 2);
  CHECK(init({}) == 2);
}

TEST_CASE_FIXTURE(folders, "doctor: it notes the open items of the checklist for production") {
  const auto file = directory / "node.json";
  const auto notes_at = [&](const char* address) {
    std::ofstream{file} << json{{"node", {{"trustedNetwork", true}}},
                                {"broker",
                                 {{"bindAddress", address},
                                  {"brokerIP1", address},
                                  {"listenPort", 0},
                                  {"namesrvAddr", "127.0.0.1:1"}}},
                                {"store", {{"cleanFileForciblyEnable", true}}}};
    run({"doctor", "--node", file});
    return says("has no controllers") + says("misspelt") + says("unexpired") + says("metrics");
  };
  CHECK_MESSAGE(notes_at("192.0.2.1") == 4, said);
  CHECK(notes_at("127.0.0.1") == 0);
  for (const int replicas : {1, 3}) {
    std::ofstream{file} << json{{"node", {{"trustedNetwork", true}}},
                                {"controller",
                                 {{"bindAddress", "0.0.0.0"},
                                  {"listenPort", 0},
                                  {"controllerStorePath", "controller"},
                                  {"initialReplicas", replicas}}}};
    run({"doctor", "--node", file});
    CHECK_MESSAGE(says("initialReplicas") == (replicas == 1), said);
  }
}

} // namespace cluster_init_test
