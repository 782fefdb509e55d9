#include "runtime/console/change_context.hpp"

namespace cafmq::web {

std::optional<std::string> change_context::text(const std::string& name) const {
  auto value = form.field_or(name, "");
  if (value.empty()) return std::nullopt;
  return value;
}

std::optional<std::int64_t> change_context::number(const std::string& name, std::int64_t min,
                                                   std::int64_t max) const {
  if (!text(name)) return std::nullopt;
  const auto value = form.number_or(name, 0);
  if (value < min || value > max)
    throw page_refused(status::bad_request, name + " must be "
                                              + (value < min ? "at least " + std::to_string(min)
                                                             : "at most " + std::to_string(max)));
  return value;
}

std::optional<std::int32_t> change_context::small_number(const std::string& name, std::int32_t min,
                                                         std::int32_t max) const {
  const auto value = number(name, min, max);
  if (!value) return std::nullopt;
  return static_cast<std::int32_t>(*value);
}

std::optional<bool> change_context::flag(const std::string& name) const {
  const auto value = text(name);
  if (!value) return std::nullopt;
  if (*value != "true" && *value != "false")
    throw page_refused(status::bad_request, name + " must be true or false");
  return *value == "true";
}

broker_choice change_context::brokers() const {
  return {form.field_or("cluster", ""), form.field_or("broker", "")};
}

} // namespace cafmq::web
