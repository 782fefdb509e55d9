#include "actors/gateway/receipt_handle.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "messages/errors.hpp"
#include "messages/log_extent.hpp"
#include "messages/short_epoch.hpp"

namespace cafmq::gateway {

namespace {

// The number in the place of the revive queue.
constexpr int delivery_bits = 31 - short_epoch_bits;
constexpr std::int32_t delivery_mask = (1 << delivery_bits) - 1;

/// Of an epoch, or of its short form.
std::int32_t delivery_number(std::int64_t log_epoch, std::int32_t delivery) {
  const auto epoch = log_epoch < 0 ? log_epoch : short_epoch(log_epoch);
  return static_cast<std::int32_t>((-1 - epoch) << delivery_bits)
         | std::min(delivery, delivery_mask);
}

std::string_view take_word(std::string_view& text) {
  const auto word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

template <class T>
bool take_number(std::string_view& text, T& value) {
  const auto word = take_word(text);
  const auto* const end = word.data() + word.size();
  const auto [stop, failure] = std::from_chars(word.data(), end, value);
  return failure == std::errc{} && stop == end;
}

} // namespace

/// A receipt from before the group began to pop is void, so the time is never earlier than that.
receipt_handle handle_of(const pop_receipt& receipt, std::chrono::milliseconds invisible,
                         std::string broker, wall_time_ms now) {
  return {std::max(now, receipt.since),
          invisible,
          delivery_number(receipt.history.log_epoch, receipt.delivery),
          std::move(broker),
          receipt.queue.id,
          receipt.offset};
}

pop_receipt receipt_of(topic_name topic, const receipt_handle& handle) {
  return {{std::move(topic), handle.queue},
          {0, -1 - (handle.revive_queue >> delivery_bits)},
          handle.time,
          handle.offset,
          handle.revive_queue & delivery_mask};
}

/// The first word is the message's own offset: clients batch acknowledgements by that word, and use
/// the revive queue of the first for all of them.
std::string encode_handle(const receipt_handle& handle) {
  const auto offset = std::to_string(handle.offset.value);
  return offset + " " + std::to_string(handle.time) + " " + std::to_string(handle.invisible.count())
         + " " + std::to_string(handle.revive_queue) + " 0 " + handle.broker + " "
         + std::to_string(handle.queue.value) + " " + offset;
}

caf::expected<receipt_handle> decode_handle(std::string_view text) {
  receipt_handle result;
  std::int64_t invisible = 0;
  auto rest = text;
  const bool has_numbers = take_number(rest, result.offset.value) && take_number(rest, result.time)
                           && take_number(rest, invisible)
                           && take_number(rest, result.revive_queue);
  result.invisible = std::chrono::milliseconds{invisible};
  take_word(rest); // the kind of topic
  result.broker = take_word(rest);
  if (has_numbers && (rest.empty() || take_number(rest, result.queue.value))
      && (rest.empty() || take_number(rest, result.offset.value)))
    return result;
  return make_error(errc::system_error, "\"" + std::string{text} + "\" is not a receipt handle");
}

} // namespace cafmq::gateway
