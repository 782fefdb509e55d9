#include "actors/rules/client_software.hpp"

#include <algorithm>
#include <sstream>

#include "config/version.hpp"
#include "messages/admin/users.hpp"

namespace cafmq {

namespace {

constexpr std::size_t stated_bytes_max = 64;
constexpr std::size_t announced_id_bytes_max = 255;

std::string stated_text(std::string_view text) {
  std::string result{text.substr(0, stated_bytes_max)};
  std::ranges::replace_if(
    result, [](char one) { return one < ' ' || one > '~'; }, '?');
  return result;
}

} // namespace

client_software stated_software(std::string_view language, std::string_view version) {
  return {stated_text(language), stated_text(version)};
}

client_software own_software() { return {"CPP", std::string{"CafMQ "} + version()}; }

access_request announcement_of(const client_id& client, const client_software& software) {
  return {
    announce_client_code,
    {{"client", client.value}, {"language", software.language}, {"version", software.version}}};
}

std::optional<std::pair<client_id, client_software>> announced_in(const access_request& request) {
  const auto field = [&](std::string_view name) {
    const auto found = request.fields.find(name);
    return found == request.fields.end() ? std::string_view{} : found->second;
  };
  const auto client = field("client");
  if (client.empty() || client.size() > announced_id_bytes_max) return std::nullopt;
  return std::pair{client_id{std::string{client}},
                   stated_software(field("language"), field("version"))};
}

access_request software_query(const std::vector<client_id>& clients) {
  access_request query{query_software_code};
  for (const auto& client : clients)
    query.fields.try_emplace(client.value);
  return query;
}

/// The body has two lines for each client: its language, and its version.
access_answer software_response(const std::vector<client_software>& found) {
  access_answer response;
  for (const auto& [language, release] : found)
    response.body.append(language).append("\n").append(release).append("\n");
  return response;
}

std::map<client_id, client_software> software_in(const access_request& query,
                                                 const access_answer& response) {
  std::map<client_id, client_software> known;
  if (response.code != 0) return known;
  std::istringstream lines{response.body};
  for (const auto& field : query.fields) {
    client_software one;
    if (!std::getline(lines, one.language) || !std::getline(lines, one.version)) break;
    if (one != client_software{}) known.emplace(client_id{field.first}, std::move(one));
  }
  return known;
}

} // namespace cafmq
