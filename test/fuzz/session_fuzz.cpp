// Asks a broker whatever RocketMQ's clients and tools can ask, with arbitrary fields and bodies, on
// virtual time. Each request gets one answer, a one-way request none. Run:
// build-fuzz/test/session_fuzz -max_total_time=60

#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <string>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/remoting/codes.hpp"
#include "messages/remoting/command.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace {

using namespace cafmq;
using namespace std::chrono_literals;

/// Decisions, as long as there are bytes.
class choices {
public:
  choices(const std::uint8_t* data, std::size_t size) : at_(data), end_(data + size) {}
  bool empty() const { return at_ == end_; }
  std::size_t below(std::size_t limit) { return empty() ? 0 : *at_++ % limit; }
  template <class T, std::size_t N>
  const T& one_of(const std::array<T, N>& all) {
    return all[below(N)];
  }
  std::string text() {
    std::string result;
    for (auto rest = below(24); rest > 0 && !empty(); --rest)
      result += static_cast<char>(*at_++ & 0x7F);
    return result;
  }

private:
  const std::uint8_t* at_;
  const std::uint8_t* end_;
};

constexpr std::array codes{
  18,  225, 10,  11,  12,  14,  15,  17,  21,  25,  26,   28,   29,     30,     31,     32,
  33,  34,  35,  36,  37,  38,  41,  42,  46,  200, 201,  202,  203,    204,    207,    208,
  215, 222, 300, 303, 305, 306, 307, 309, 310, 314, 316,  317,  320,    324,    325,    328,
  329, 343, 345, 351, 352, 361, 370, 400, 401, 999, 3001, 3005, 200050, 200051, 200053, 200151};

const std::array<std::string, 60> names{"topic",
                                        "consumerGroup",
                                        "group",
                                        "queueId",
                                        "queueOffset",
                                        "maxMsgNums",
                                        "sysFlag",
                                        "commitOffset",
                                        "suspendTimeoutMillis",
                                        "subscription",
                                        "expressionType",
                                        "offset",
                                        "a",
                                        "b",
                                        "c",
                                        "d",
                                        "e",
                                        "f",
                                        "g",
                                        "h",
                                        "i",
                                        "j",
                                        "k",
                                        "l",
                                        "m",
                                        "n",
                                        "attemptId",
                                        "beginTimestamp",
                                        "boundaryType",
                                        "clientID",
                                        "commitOrRollback",
                                        "delayLevel",
                                        "destGroup",
                                        "endTimestamp",
                                        "exp",
                                        "expType",
                                        "extraInfo",
                                        "groupName",
                                        "initMode",
                                        "invisibleTime",
                                        "key",
                                        "maxMsgBytes",
                                        "maxNum",
                                        "maxReconsumeTimes",
                                        "msgId",
                                        "order",
                                        "perm",
                                        "pollTime",
                                        "producerGroup",
                                        "readQueueNums",
                                        "recallHandle",
                                        "srcGroup",
                                        "timestamp",
                                        "topicSysFlag",
                                        "tranStateTableOffset",
                                        "transactionId",
                                        "writeQueueNums",
                                        "attributes",
                                        "properties",
                                        "bornTimestamp"};

const std::array<std::string, 22> values{"orders",
                                         "orders",
                                         "billing",
                                         "billing",
                                         "0",
                                         "0",
                                         "1",
                                         "-1",
                                         "3",
                                         "100",
                                         "32",
                                         "true",
                                         "false",
                                         "*",
                                         "a || b",
                                         "SQL92",
                                         "price > 3",
                                         "9223372036854775807",
                                         "-9223372036854775808",
                                         "%RETRY%billing",
                                         "DELAY\u00013\u0002UNIQ_KEY\u0001k1\u0002",
                                         "%DLQ%billing"};

const std::array<std::string, 6> bodies{
  "",
  "body",
  R"({"clientID":"c1","producerDataSet":[{"groupName":"PG"}],"consumerDataSet":[{"groupName":"billing",
      "messageModel":"CLUSTERING","subscriptionDataSet":[{"topic":"orders","subString":"*"}]}]})",
  R"({"consumerGroup":"billing","clientId":"c1","mqSet":[{"topic":"orders","brokerName":"broker-a","queueId":0}]})",
  R"({"topic":"orders","consumerGroup":"billing","clientId":"c1","strategyName":"AVG","messageModel":"CLUSTERING"})",
  R"({"groupName":"billing","consumeEnable":true,"retryQueueNums":1,"retryMaxTimes":3})"};

/// A broker with a client. It is made anew now and then, because it remembers what it was asked.
struct stage {
  simulation::simulated_cluster cluster{1};
  simulation::probe client = cluster.system.spawn_probe();
  gateway::client_session session;

  stage() {
    cluster.add_name_server("name-server");
    cluster.add_broker("broker-a", {.store = simulation::small_store()});
    if (cluster.start("name-server") || cluster.start("broker-a")) std::abort();
    cluster.system.advance(1s);
    topic_config topic;
    topic.topic.value = "orders";
    topic.read_queues = topic.write_queues = 4;
    if (!cluster.system.ask<topic_changed>(cluster.broker("broker-a"), update_topic{topic}))
      std::abort();
    session = cluster.inside("broker-a", [&] {
      return gateway::spawn_broker_session(
        cluster.system.system(), {.client = client.as<gateway::client_connection>(),
                                  .broker = cluster.broker("broker-a"),
                                  .facts = {"DefaultCluster", "broker-a", 0x7F000001, 10911, 1, 2},
                                  .clock = cluster.clock("broker-a"),
                                  .keys = {1, 2, 3, 4}});
    });
  }

  std::map<std::int32_t, int> answers() const {
    std::map<std::int32_t, int> found;
    remoting::command_reader reader;
    for (const auto& output : client.received<gateway::client_output>())
      for (std::span<const char> rest{output.frames}; !rest.empty();) {
        const auto answer = reader.read(rest);
        if (!answer) std::abort();
        if (answer->is_answer()) ++found[answer->opaque];
        rest = rest.subspan(answer->frame_bytes);
      }
    return found;
  }
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr int lives_for = 500;
  static auto& now = *new std::unique_ptr<stage>; // stays: CAF is gone when statics are destroyed
  static int asked = 0;
  if (asked++ % lives_for == 0) {
    now.reset();
    now = std::make_unique<stage>();
  }
  now->client.forget();
  choices choose{data, size};
  std::map<std::int32_t, int> wanted;
  for (std::int32_t opaque = 1; opaque <= 6 && !choose.empty(); ++opaque) {
    const auto code = static_cast<remoting::request_code>(choose.one_of(codes));
    const bool is_oneway = choose.below(16) == 15;
    remoting::command_fields fields;
    for (auto rest = choose.below(16); rest > 0; --rest) {
      const auto& name = choose.one_of(names);
      fields.emplace_back(name, choose.below(8) == 7 ? choose.text() : choose.one_of(values));
    }
    const auto body = choose.below(8) == 7 ? choose.text() : choose.one_of(bodies);
    std::vector<char> frame;
    remoting::append_request(frame, remoting::header_format::json, code, opaque,
                             is_oneway ? remoting::oneway_flag : 0, fields, body);
    wanted[opaque] = is_oneway ? 0 : 1;
    now->cluster.system.send(now->session, gateway::client_input{std::move(frame)});
  }
  const auto has_all = [&] {
    const auto found = now->answers();
    for (const auto& [opaque, count] : wanted)
      if (const auto one = found.find(opaque); (one == found.end() ? 0 : one->second) != count)
        return false;
    return true;
  };
  if (now->cluster.system.advance_until(has_all, 120s)) return 0;
  const auto found = now->answers();
  for (const auto& [opaque, count] : wanted)
    std::fprintf(stderr, "request %d has %d answers\n", opaque,
                 found.contains(opaque) ? found.at(opaque) : 0);
  std::abort();
}
