#include "actors/rules/client_software.hpp"

#include <algorithm>

#include "config/version.hpp"
#include "messages/admin/users.hpp"

namespace cafmq {

namespace {

constexpr std::size_t stated_bytes_max = 64;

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

} // namespace cafmq
