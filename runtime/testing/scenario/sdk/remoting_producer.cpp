#include <algorithm>

#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/remoting/name_server_bodies.hpp"
#include "runtime/testing/scenario/sdk/remoting_channel.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario::sdk {

namespace {

/// `DefaultMQProducer.send` of Apache's Java client 5.5 with default settings, called by one
/// thread. It learns of a new master only when it polls its route
/// (MQClientInstance.startScheduledTask), and makes three attempts within one timeout
/// (DefaultMQProducerImpl.sendDefaultImpl).
class remoting_producer final : public application {
public:
  explicit remoting_producer(process& host)
      : host_(host), role_(std::get<sender_role>(host.parts.role.does)),
        progress_(*host.parts.progress) {
    host_.every(std::chrono::seconds{30}, [this] { poll_route([] {}); });
    host_.after({}, [this] { send_next(); });
  }

  void shut_down(const callback& done) override {
    is_stopping_ = true;
    if (progress_.open == 0) return done();
    host_.after(std::chrono::milliseconds{50}, [=, this] { shut_down(done); });
  }

private:
  static constexpr int attempts_max = 3;

  struct writable_queue {
    std::string broker;
    std::string address;
    std::int32_t id = 0;
  };

  /// It stays with a name server while the connection lasts, and keeps its route if the poll fails.
  void poll_route(const callback& done) {
    const auto& servers = host_.parts.name_servers;
    if (!channel_.is_connected(servers[server_ % servers.size()])) ++server_;
    channel_.ask_sync(servers[server_ % servers.size()],
                      {remoting::request_code::get_topic_route, {{"topic", role_.topic}}},
                      request_timeout, [=, this](call_end end, const remoting::command& response) {
                        if (end == call_end::answered && response.code == 0)
                          if (const auto route = remoting::read_route(response.body, {role_.topic}))
                            take_route(*route);
                        done();
                      });
  }

  void take_route(const topic_route& route) {
    queues_.clear();
    for (const auto& part : route.queues) {
      const auto broker = std::ranges::find(route.brokers, part.broker, &broker_route::broker);
      if ((part.perm & permission::write) == 0 || broker == route.brokers.end()
          || !broker->addresses.contains(0))
        continue;
      for (std::int32_t id = 0; id < part.write_queues; ++id)
        queues_.push_back({part.broker.value, broker->addresses.at(0), id});
    }
  }

  void send_next() {
    if (progress_.is_done || is_stopping_) return;
    number_ = progress_.next++;
    progress_.is_done = progress_.next == role_.messages;
    ++progress_.open;
    deadline_ = host_.now() + request_timeout;
    report({.what = happening::sent, .who = {}});
    if (!queues_.empty()) return attempt(1, "");
    poll_route([this] {
      if (can_attempt()) return attempt(1, "");
      finish({.what = happening::refused, .who = {}, .text = "the topic has no route"});
    });
  }

  bool can_attempt() const { return !queues_.empty() && host_.now() < deadline_; }

  writable_queue next_queue(const std::string& failed_broker) {
    for (auto left = queues_.size(); left > 0; --left)
      if (queues_[++turn_ % queues_.size()].broker != failed_broker) break;
    return queues_[turn_ % queues_.size()];
  }

  remote::call request_for(const writable_queue& queue) const {
    const auto& name = host_.parts.role.name;
    auto one = message_for(name, role_, number_);
    if (!role_.reuses_id) one.set(property::unique_key, name + "-" + std::to_string(number_));
    std::string properties;
    for (const auto& [key, value] : one.properties)
      append_property(properties, key, value);
    return {remoting::request_code::send_message_v2,
            {{"a", name},
             {"b", role_.topic},
             {"c", "TBW102"},
             {"d", "4"},
             {"e", std::to_string(queue.id)},
             {"f", "0"},
             {"g", std::to_string(host_.parts.clock())},
             {"h", "0"},
             {"i", properties},
             {"n", queue.broker}},
            one.body};
  }

  static bool is_retried(std::int32_t code) {
    using enum remoting::response_code;
    const auto codes = {system_error, system_busy, service_not_available, no_permission,
                        topic_not_exist};
    return std::ranges::count(codes, static_cast<remoting::response_code>(code)) > 0;
  }

  /// The broker that was asked may have forwarded the message.
  std::string storing_broker(const remoting::command& response, const std::string& asked) const {
    const auto* id = response.find("msgId");
    const auto place = parse_offset_message_id(id == nullptr ? std::string_view{} : *id);
    std::uint32_t address = 0;
    if (!place || !parse_ipv4(place->host, address)) return asked;
    const auto found = host_.parts.brokers.find(address);
    return found == host_.parts.brokers.end() ? asked : found->second;
  }

  void attempt(int count, const std::string& failed_broker) {
    const auto queue = next_queue(failed_broker);
    const auto ended = [=, this](call_end end, const remoting::command& response) {
      const bool is_answered = end == call_end::answered;
      if (const auto receipt = remote::receipt_in(response); is_answered && receipt)
        return finish(
          {.what = happening::acknowledged,
           .who = {},
           .place = {role_.topic, storing_broker(response, queue.broker), receipt->queue.value,
                     receipt->first_offset.value},
           .text = receipt->status == send_status::send_ok ? "" : name_of(receipt->status),
           .position = receipt->first_position.value});
      if (count < attempts_max && can_attempt() && (!is_answered || is_retried(response.code)))
        return attempt(count + 1, queue.broker);
      finish(
        {.what = happening::in_doubt,
         .who = {},
         .text = is_answered ? std::string{response.remark} : "no response from " + queue.address});
    };
    channel_.ask_sync(queue.address, request_for(queue),
                      std::chrono::ceil<std::chrono::milliseconds>(deadline_ - host_.now()), ended);
  }

  void report(event what) const {
    what.message = message_body(host_.parts.role.name, number_, 0);
    what.place.topic = role_.topic;
    host_.report(std::move(what));
  }

  void finish(event outcome) {
    report(std::move(outcome));
    --progress_.open;
    host_.after(role_.every, [this] { send_next(); });
  }

  process& host_;
  const sender_role& role_;
  sender_progress& progress_;
  remoting_channel channel_{host_};
  std::size_t server_ = host_.parts.random();
  std::vector<writable_queue> queues_;
  std::size_t turn_ = 0;
  std::int64_t number_ = 0; ///< of the message in flight
  story_time deadline_{0};
  bool is_stopping_ = false;
};

} // namespace

std::unique_ptr<application> make_remoting_producer(process& host) {
  return std::make_unique<remoting_producer>(host);
}

} // namespace cafmq::scenario::sdk
