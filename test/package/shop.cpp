#include <cafmq/node.hpp>
#include <cafmq/producer.hpp>
#include <cafmq/pull_consumer.hpp>
#include <stdexcept>

#include "config/client_config.hpp"
#include "messages/message.hpp"

std::string send_and_receive(const message& m) {
  const client_config settings;
  cafmq::node node{cafmq::embedded_node_config()};
  cafmq::client_config config;
  config.namesrv_addr = {node.name_server_address()};
  cafmq::client client{config};

  cafmq::producer producer{client};
  auto sent = producer.send({{settings.topic}, std::to_string(m.order) + ": " + m.text});
  if (!sent) throw std::runtime_error(sent.message());

  cafmq::consumer_config reading;
  reading.consumer_group = "billing";
  reading.from = cafmq::consume_from::first_offset;
  cafmq::pull_consumer consumer{client, reading};
  if (auto subscribed = consumer.subscribe(settings.topic); !subscribed)
    throw std::runtime_error(subscribed.message());
  auto received = consumer.poll(std::chrono::seconds{20});
  if (!received) throw std::runtime_error(received.message());
  return received->empty() ? "nothing" : std::string{received->front().body()};
}
