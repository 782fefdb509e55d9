#include "actors/security/shared_rules.hpp"

#include <charconv>
#include <string_view>
#include <utility>

#include "actors/security/internal_requests.hpp"
#include "messages/codec/digest.hpp"
#include "messages/errors.hpp"
#include "messages/tunnel.hpp"

namespace cafmq::gateway {

static_assert(share_rules_code != tunnel_probe_code, "both are codes of an access_request");

namespace {

/// Behind the digest in the remark.
constexpr std::string_view lease_mark = " leased";

// A number is its decimal digits and a space. A text is its length and its bytes. The structured
// bindings stop the build when a struct gets a field that would not reach the proxy.

void write_part(std::string& out, std::size_t number) { out += std::to_string(number) + " "; }

void write_part(std::string& out, const std::string& text) {
  write_part(out, text.size());
  out += text;
}

template <class... Parts>
void write_parts(std::string& out, const Parts&... parts) {
  (write_part(out, parts), ...);
}

std::string encode_rules(const access_list& rules) {
  std::string out;
  const auto& [trusted, users, applies_policies] = rules;
  write_parts(out, trusted, applies_policies, users.size());
  for (const auto& [name, user] : users) {
    const auto& [secret, is_super, is_enabled, own_sources, entries] = user;
    write_parts(out, name, secret, is_super, is_enabled, own_sources, entries.size());
    for (const auto& [resource, actions, sources, allows, is_default] : entries)
      write_parts(out, resource, actions, sources, allows, is_default);
  }
  return out;
}

template <class Number>
bool read_part(std::string_view& in, Number& value) {
  std::size_t number = 0;
  const auto [end, problem] = std::from_chars(in.data(), in.data() + in.size(), number);
  const auto digits = static_cast<std::size_t>(end - in.data());
  if (problem != std::errc{} || digits == in.size()) return false;
  in.remove_prefix(digits + 1);
  value = static_cast<Number>(number);
  return true;
}

bool read_part(std::string_view& in, std::string& text) {
  std::size_t size = 0;
  if (!read_part(in, size) || size > in.size()) return false;
  text = in.substr(0, size);
  in.remove_prefix(size);
  return true;
}

template <class... Parts>
bool read_parts(std::string_view& in, Parts&... parts) {
  return (read_part(in, parts) && ...);
}

bool decode_rules(std::string_view in, access_list& rules) {
  std::size_t users = 0;
  if (!read_parts(in, rules.trusted_sources, rules.applies_policies, users)) return false;
  for (; users > 0; --users) {
    std::string name;
    std::size_t entries = 0;
    access_user user;
    if (!read_parts(in, name, user.secret, user.is_super, user.is_enabled, user.trusted_sources,
                    entries))
      return false;
    for (; entries > 0; --entries) {
      auto& one = user.entries.emplace_back();
      if (!read_parts(in, one.resource, one.actions, one.sources, one.allows, one.is_default))
        return false;
    }
    rules.users.emplace(std::move(name), std::move(user));
  }
  return in.empty();
}

} // namespace

access_request ask_for_rules(const shared_rules& known) {
  return {share_rules_code, {{"digest", known.digest}, {"lease", "true"}}};
}

bool wants_lease(const access_request& request) { return field_of(request, "lease") == "true"; }

bool grants_lease(const access_answer& answer) { return answer.remark.ends_with(lease_mark); }

void granted_leases::grant(std::shared_ptr<const access_list> rules, time_point now) {
  former_until_ = stale_until(rules);
  last_ = std::move(rules);
  last_until_ = now + rules_lease;
}

granted_leases::time_point
granted_leases::stale_until(const std::shared_ptr<const access_list>& current) const {
  return current == last_ ? former_until_ : last_until_;
}

access_answer share_rules(const access_request& request, std::shared_ptr<const access_list> rules,
                          shared_rules& last) {
  if (last.rules != rules) {
    last.digest = sha256_hex(encode_rules(*rules));
    last.rules = std::move(rules);
  }
  const bool is_known = field_of(request, "digest") == last.digest;
  return {0, last.digest + std::string{wants_lease(request) ? lease_mark : ""},
          is_known ? std::string{} : encode_rules(*last.rules)};
}

caf::expected<shared_rules> rules_in(const access_answer& answer, const shared_rules& known) {
  const auto digest = answer.remark.substr(0, answer.remark.find(lease_mark));
  if (answer.code == 0 && known.rules && digest == known.digest) return known;
  access_list rules;
  if (answer.code != 0 || !decode_rules(answer.body, rules))
    return make_error(errc::not_supported,
                      "the broker's version cannot share its users with a proxy; upgrade it");
  return shared_rules{std::make_shared<const access_list>(std::move(rules)), digest};
}

} // namespace cafmq::gateway
