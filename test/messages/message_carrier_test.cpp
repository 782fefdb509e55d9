#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <doctest/doctest.h>

#include "messages/local_send.hpp"
#include "messages/message_carrier.hpp"
#include "messages/register_messages.hpp"
#include "messages/send_receipt.hpp"

using namespace cafmq;

TEST_CASE("message_carrier: it has the bytes and the text of CAF's own carrier") {
  caf::actor_system_config config;
  config.set("scheduler.policy", caf::atom("testing"));
  register_messages(config);
  caf::actor_system system{config};
  const auto serialized = [&](const caf::message& content) {
    std::vector<char> bytes;
    REQUIRE_FALSE(caf::binary_serializer{system, bytes}(content));
    return bytes;
  };
  const take_reply reply{{"client"}, {"broker-a"}, byte_block{{1, 2, 3}}};
  const auto ours = cafmq::make_message(reply);
  const caf::message theirs{caf::detail::message_data::cow_ptr{
    caf::make_counted<caf::detail::tuple_vals<take_reply>>(reply)}};
  CHECK(to_string(ours) == to_string(theirs));
  CHECK(ours.type_token() == theirs.type_token());
  const auto bytes = serialized(theirs);
  CHECK(serialized(ours) == bytes);
  caf::message received;
  REQUIRE_FALSE(caf::binary_deserializer{system, bytes}(received));
  REQUIRE(received.match_elements<take_reply>());
  CHECK(serialized(caf::message::copy(received.content())) == bytes);
}

TEST_CASE("message_carrier: it moves rvalues, copies the rest, and destroys what it holds") {
  local_send batch;
  batch.charge = std::make_shared<int>();
  const std::weak_ptr<void> copies = batch.charge;
  {
    const auto copied = caf::make_mailbox_element(nullptr, {}, {}, batch);
    CHECK(copies.use_count() == 2);
    const auto moved = caf::make_mailbox_element(nullptr, {}, {}, std::move(batch));
    const auto shared = moved->move_content_to_message();
    auto changed = shared;
    CHECK(copies.use_count() == 2);
    changed.get_mutable_as<local_send>(0).count = 7;
    CHECK(copies.use_count() == 3);
    CHECK(shared.get_as<local_send>(0).count == 1);
  }
  CHECK(copies.expired());
}
