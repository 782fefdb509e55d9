#include "runtime/console/user_list.hpp"

#include <algorithm>
#include <crypt.h>
#include <memory>
#include <sstream>

namespace cafmq::web {

namespace {

constexpr std::size_t known_max = 1'000;
constexpr std::string_view scheme = "Basic ";

role role_named(std::string_view name) {
  if (name == "viewer") return role::viewer;
  return name == "operator" ? role::operator_ : role::none;
}

bool matches(const std::string& secret, const std::string& hash) {
  const auto memory = std::make_unique<crypt_data>(); // tens of KiB
  const auto* found = ::crypt_r(secret.c_str(), hash.c_str(), memory.get());
  return found != nullptr && found[0] != '*' && hash == found;
}

} // namespace

std::string decode_base64(std::string_view text) {
  constexpr std::string_view digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  while (text.ends_with('='))
    text.remove_suffix(1);
  std::string result;
  unsigned bits = 0;
  int count = 0;
  for (const char c : text) {
    const auto digit = digits.find(c);
    if (digit == std::string_view::npos) return {};
    bits = (bits << 6) | static_cast<unsigned>(digit);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    result += static_cast<char>((bits >> count) & 0xFF);
  }
  return result;
}

std::vector<std::string> user_list::read(const std::string& text) {
  std::vector<std::string> problems;
  std::map<std::string, user, std::less<>> users;
  std::istringstream lines{text};
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    while (!line.empty() && (line.back() == '\r' || line.back() == ' '))
      line.pop_back();
    if (line.empty() || line.front() == '#') continue;
    const auto first = line.find(':');
    const auto second = first == std::string::npos ? first : line.find(':', first + 1);
    const auto what = second == std::string::npos
                        ? role::none
                        : role_named(std::string_view{line}.substr(first + 1, second - first - 1));
    if (what == role::none || first == 0 || line.size() < second + 2 || line[second + 1] != '$')
      problems.push_back("line " + std::to_string(number)
                         + " is not name:viewer:hash or name:operator:hash, with a hash from "
                           "`openssl passwd -6`; it is ignored");
    else
      users[line.substr(0, first)] = {what, line.substr(second + 1)};
  }
  std::lock_guard lock{mutex_};
  users_ = std::move(users);
  known_.clear();
  ++reading_;
  return problems;
}

std::string name_in(std::string_view authorization) {
  if (!authorization.starts_with(scheme)) return {};
  const auto plain = decode_base64(authorization.substr(scheme.size()));
  return plain.substr(0, std::min(plain.find(':'), plain.size()));
}

std::string password_in(std::string_view authorization) {
  if (!authorization.starts_with(scheme)) return {};
  const auto plain = decode_base64(authorization.substr(scheme.size()));
  const auto colon = plain.find(':');
  return colon == std::string::npos ? std::string{} : plain.substr(colon + 1);
}

bool user_list::has_other_password(const std::string& name, const std::string& password) {
  std::lock_guard lock{mutex_};
  const auto found = users_.find(name);
  return found != users_.end() && !matches(password, found->second.hash);
}

role user_list::role_of(const std::string& authorization) {
  if (!authorization.starts_with(scheme)) return role::none;
  user wanted;
  std::string secret;
  int reading = 0;
  {
    std::lock_guard lock{mutex_};
    if (const auto known = known_.find(authorization); known != known_.end()) return known->second;
    const auto plain = decode_base64(std::string_view{authorization}.substr(scheme.size()));
    const auto colon = plain.find(':');
    if (colon == std::string::npos || users_.empty()) return role::none;
    const auto found = users_.find(std::string_view{plain}.substr(0, colon));
    // An unknown name takes as long as a wrong password, so that nobody learns which names exist.
    wanted = found != users_.end() ? found->second : user{role::none, users_.begin()->second.hash};
    secret = plain.substr(colon + 1);
    reading = reading_;
  }
  {
    std::lock_guard lock{comparing_mutex_};
    if (!matches(secret, wanted.hash) || wanted.what == role::none) return role::none;
  }
  std::lock_guard lock{mutex_};
  if (reading != reading_) return wanted.what; // the next request asks the new file
  if (known_.size() >= known_max) known_.clear();
  known_[authorization] = wanted.what;
  return wanted.what;
}

} // namespace cafmq::web
