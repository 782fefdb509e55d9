#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "actors/client/producer/outgoing.hpp"
#include "config/client_config.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/names.hpp"

namespace cafmq {

/// A message that may be sent, and its body as it will be stored.
struct prepared_message {
  const message* content = nullptr;
  std::optional<std::string> packed; ///< the compressed body
  std::int32_t sys_flags = 0;

  std::string_view body() const { return packed ? *packed : std::string_view{content->body}; }
};

/// Checks messages, the producer's group and its settings against the limits of RocketMQ's clients
/// (Validators.java), compresses large bodies, and encodes drafts.
class message_encoder {
public:
  /// `address`: the client's IPv4 address, host order.
  message_encoder(const producer_config& config, std::uint32_t address, unique_key_source keys);

  // For any number of threads at once.

  /// A message on its own. Errors: message_illegal, invalid_parameter.
  caf::expected<prepared_message> prepare(const message& m) const;
  /// The same for one of a transaction: it may not be delayed.
  caf::expected<prepared_message> prepare_half(const message& m) const;
  /// A batch: one topic, one wait flag, no delay, no retry topic, together within the size limit.
  /// Its bodies are not compressed. Errors: message_illegal, invalid_parameter.
  caf::expected<void> check(std::span<const message> batch) const;

  // For one thread at a time.

  /// Appends the draft record of a prepared message, with a unique key unless it has one.
  void append(std::vector<std::uint8_t>& drafts, const prepared_message& m, wall_time_ms now);
  /// Notes in `send` with which others it may share a request. It reads the properties of the last
  /// `append`, of `m`.
  void classify(outgoing& send, const message& m, wall_time_ms now) const;
  /// A send of one message, or of a batch, on its own.
  caf::expected<outgoing_run> encode(const message& m, wall_time_ms now);
  caf::expected<outgoing_run> encode(std::span<const message> batch, wall_time_ms now);
  /// The same in the memory of `run`, whose content it replaces. Pre: a batch has passed `check`.
  void encode_into(outgoing_run& run, const prepared_message& m, wall_time_ms now);
  void encode_into(outgoing_run& run, std::span<const message> batch, wall_time_ms now);

private:
  caf::expected<void> check_one(const message& m) const;
  wall_time_ms unique_born_time(std::string_view id, wall_time_ms now);

  producer_config config_;
  compression compression_;
  std::uint32_t address_;
  unique_key_source keys_;
  caf::expected<void> usable_; // are the producer's group and settings right?
  std::string properties_;     // reused
  std::map<std::string, wall_time_ms, std::less<>> last_born_; // of ids that the application gave
  wall_time_ms last_born_checked_ = 0;
};

/// Messages of one message group go to one queue; null: it is in none.
std::unique_ptr<queue_choice> choice_of(const message& m);

/// Reads a compression name of the configuration: ZLIB, LZ4, ZSTD. Error: invalid_parameter.
caf::expected<compression> parse_compression(std::string_view name);

} // namespace cafmq
