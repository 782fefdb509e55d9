#include "actors/gateway/grpc/client_handles.hpp"

#include <charconv>
#include <limits>

#include "messages/codec/recall_handle.hpp"

namespace cafmq::gateway::grpc {

namespace {

// Numbers with a space after each, then the name of the broker.

template <class... Numbers>
std::string handle_text(const broker_name& broker, Numbers... numbers) {
  constexpr std::size_t usual_number_bytes = 12;
  std::string text;
  text.reserve(sizeof...(numbers) * usual_number_bytes + broker.value.size());
  (text.append(std::to_string(numbers)).push_back(' '), ...);
  text += broker.value;
  return text;
}

template <class Number>
bool take_handle_number(std::string_view& text, Number& value) {
  const auto end = text.find(' ');
  if (end == text.npos) return false;
  const auto [stop, problem] = std::from_chars(text.data(), text.data() + end, value);
  const bool is_whole = problem == std::errc{} && stop == text.data() + end;
  text.remove_prefix(end + 1);
  return is_whole && value >= 0 && value < std::numeric_limits<Number>::max();
}

template <class... Numbers>
bool read_handle(std::string_view text, broker_name& broker, Numbers&... numbers) {
  if (!(take_handle_number(text, numbers) && ...) || text.empty()) return false;
  broker.value = text;
  return true;
}

} // namespace

std::string encode_delivery(const delivery& what) {
  const auto& of = what.receipt;
  return handle_text(what.broker, of.queue.id.value, of.offset.value, of.delivery, of.since,
                     of.history.topic_created, of.history.log_epoch, what.visible_at);
}

std::optional<delivery> decode_delivery(std::string_view text, const topic_name& topic) {
  delivery result;
  auto& of = result.receipt;
  of.queue.topic = topic;
  if (!read_handle(text, result.broker, of.queue.id.value, of.offset.value, of.delivery, of.since,
                   of.history.topic_created, of.history.log_epoch, result.visible_at))
    return std::nullopt;
  return result;
}

std::string encode_half(const half_place& place) {
  return handle_text(place.broker, place.offset.value, place.origin.value);
}

std::optional<half_place> decode_half(std::string_view text) {
  half_place result;
  if (!read_handle(text, result.broker, result.offset.value, result.origin.value))
    return std::nullopt;
  return result;
}

std::optional<broker_name> broker_in_recall_handle(std::string_view handle) {
  const auto timer = decode_recall_handle(handle);
  return timer ? std::optional{timer->broker} : std::nullopt;
}

} // namespace cafmq::gateway::grpc
