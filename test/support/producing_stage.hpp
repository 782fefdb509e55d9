#pragma once

#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "actors/client/producer/producer_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::test {

/// The simulated broker "a" with the topic "orders", and a producer with an outbox.
struct producing_stage : simulation::simulated_cluster {
  static constexpr std::chrono::seconds patience{10};

  message_encoder encoder{{}, 0x7F000001, unique_key_source{0x7F000001, 1, 1, 0}};
  std::shared_ptr<std::vector<outgoing_run>> outbox = std::make_shared<std::vector<outgoing_run>>();
  producer_handle producer;
  /// Shared, because the producer ends its open sends after this object is gone.
  struct outcomes {
    std::vector<send_result> stored;
    std::vector<errc> failed;
  };
  std::shared_ptr<outcomes> ended = std::make_shared<outcomes>();
  std::vector<std::int32_t> requests; ///< the number of messages in each

  explicit producing_stage(const client_config& shop = {}) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    broker_config config;
    config.store = simulation::small_store();
    add_broker("a", config);
    REQUIRE_FALSE(start("a"));
    system.advance(std::chrono::seconds{1});
    topic_config orders;
    orders.topic = {"orders"};
    orders.read_queues = orders.write_queues = 1;
    REQUIRE(ask<topic_changed>(update_topic{orders}));
    add_client("shop", shop);
    REQUIRE_FALSE(start("shop"));
    producer = inside("shop", [&] {
      producer_parts parts{.config = {},
                           .client = client("shop"),
                           .id = id_of("shop"),
                           .encoder = encoder,
                           .clock = system.clock(),
                           .random = system.random()};
      parts.config.batch_bytes_max = 4'000; // the segments are small
      parts.outbox.take = [box = outbox] { return std::exchange(*box, {}); };
      return spawn_producer(system.system(), std::move(parts));
    });
    network.watch = [this](auto, auto, const caf::message& sent) {
      if (sent.match_elements<send_batch>()) requests.push_back(sent.get_as<send_batch>(0).count);
    };
    system.advance(std::chrono::seconds{1});
  }
  ~producing_stage() { network.watch = nullptr; }

  template <class Reply, class Request>
  caf::expected<Reply> ask(Request request) {
    return system.await<Reply>(broker("a"), std::move(request), patience);
  }

  /// As `producer::send_async` does, with the numbers from 0 on as bodies.
  void send_async(int count, message content = {{"orders"}, {}}) {
    for (int number = 0; number < count; ++number) {
      content.body = std::to_string(number);
      auto run = encoder.encode(content, system.wall_now());
      REQUIRE(run);
      auto& send = run->sends.front();
      send.mode = send_mode::async;
      send.holds_room = true;
      send.done = [to = ended](const send_outcome& outcome) {
        if (outcome.stored())
          to->stored.push_back(outcome.single());
        else
          to->failed.push_back(code_of(outcome.failure()));
      };
      outbox->push_back(std::move(*run));
    }
    system.send(producer, drain_outbox{});
  }

  /// Of "orders", in their order.
  std::vector<std::string> bodies() {
    std::vector<std::string> result;
    pull_messages pull;
    pull.group.value = tools_group;
    pull.client = {"test"};
    pull.topic = {"orders"};
    for (;;) {
      const auto pulled = ask<pulled_messages>(pull);
      REQUIRE(pulled);
      if (pulled->count == 0) return result;
      for_each_record(pulled->records.span(),
                      [&](const record_view& record) { result.emplace_back(record.body); });
      pull.from = pulled->next;
    }
  }

  static std::vector<std::string> numbers_below(int count) {
    std::vector<std::string> result(static_cast<std::size_t>(count));
    for (std::size_t number = 0; number < result.size(); ++number)
      result[number] = std::to_string(number);
    return result;
  }
};

} // namespace cafmq::test
