#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "messages/errors.hpp"
#include "messages/message.hpp"
#include "messages/subscription.hpp"

namespace cafmq::remoting {

// JSON as clients and brokers write it to each other: numbers may be text, and what is absent is
// empty.

/// The object in a body, or what is read there without it. Error: system_error.
caf::expected<nlohmann::json> parse(std::string_view body, const char* what);

std::string text_at(const nlohmann::json& object, const char* name);
std::int64_t number_at(const nlohmann::json& object, const char* name);
const nlohmann::json& list_at(const nlohmann::json& object, const char* name);
/// Members have a long name and, in what is sent often, a short one.
std::string text_at(const nlohmann::json& object, const char* name, const char* other);
std::int64_t number_at(const nlohmann::json& object, const char* name, const char* other);

nlohmann::json queue_list(const std::vector<message_queue>& queues);
nlohmann::json subscription_data(const subscription& one);

} // namespace cafmq::remoting
