#include "config/tier_options.hpp"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <map>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// Returns what precedes the first `separator`, and leaves what follows it.
std::string_view take_until(std::string_view& text, char separator) {
  const auto first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

bool has_only(std::string_view text, std::string_view allowed) {
  return !text.empty() && text.find_first_not_of(allowed) == text.npos;
}

bool is_lineage_name(std::string_view text) { return has_only(text, "0123456789abcdef"); }

std::optional<std::int64_t> sequence_in(std::string_view text) {
  std::int64_t value = 0;
  const auto problem = std::from_chars(text.data(), text.data() + text.size(), value).ec;
  return has_only(text, "0123456789") && problem == std::errc{} ? std::optional{value}
                                                                : std::nullopt;
}

caf::error check_choice(const char* option, const std::string& value,
                        std::initializer_list<std::string_view> choices) {
  if (value.empty() || std::ranges::count(choices, value) > 0) return {};
  auto text = std::string{"the option "} + option + " is ";
  for (const auto& one : choices)
    text.append(&one == choices.begin()     ? ""
                : &one + 1 == choices.end() ? " or "
                                            : ", ")
      .append(one);
  return make_error(errc::config_invalid, text);
}

} // namespace

caf::expected<void> check_bucket_options(const bucket_options& options) {
  // The archive classes are left out, because their objects cannot be read at once.
  for (const auto& problem :
       {check_choice("credentials-from", options.credentials_from,
                     {"web-identity", "instance-role", "container"}),
        check_choice("addressing", options.addressing, {"path", "virtual"}),
        check_choice("sse", options.encryption, {"AES256", "aws:kms", "aws:kms:dsse"}),
        check_choice("storage-class", options.storage_class,
                     {"STANDARD", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR",
                      "REDUCED_REDUNDANCY"})})
    if (problem) return problem;
  if (options.kms_key.empty()) return caf::unit;
  if (!options.encryption.starts_with("aws:kms")
      || std::ranges::any_of(options.kms_key, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return make_error(errc::config_invalid, "the option sse-kms-key-id is the id, alias or ARN of "
                                            "a key, and needs sse=aws:kms or aws:kms:dsse");
  return caf::unit;
}

caf::expected<tier_url> parse_tier_url(std::string_view url) {
  auto place = take_until(url, '?');
  if (place.ends_with('/') && !place.ends_with("://")) place.remove_suffix(1);
  tier_url result{std::string{place}};
  auto& options = result.options;
  const std::map<std::string_view, std::string*> known{
    {"endpoint", &options.endpoint},
    {"region", &options.region},
    {"addressing", &options.addressing},
    {"credentials", &options.credentials_file},
    {"credentials-from", &options.credentials_from},
    {"sse", &options.encryption},
    {"sse-kms-key-id", &options.kms_key},
    {"storage-class", &options.storage_class}};
  while (!url.empty()) {
    auto value = take_until(url, '&');
    const auto name = take_until(value, '=');
    const auto option = known.find(name);
    if (option == known.end() || value.empty())
      return make_error(errc::config_invalid,
                        (option == known.end() && !value.empty()
                           ? "the option " + std::string{name.substr(0, 40)} + " is unknown; "
                           : std::string{})
                          + "its options are endpoint, region, addressing, credentials, "
                            "credentials-from, sse, sse-kms-key-id and storage-class, each as "
                            "NAME=VALUE");
    *option->second = value;
  }
  if (const auto checked = check_bucket_options(options); !checked) return checked.error();
  return result;
}

std::optional<delete_grant> parse_delete_grant(std::string_view text) {
  if (text.empty()) return delete_grant{};
  if (text.find(':') == text.npos) return std::nullopt;
  delete_grant grant{std::string{take_until(text, ':')}};
  while (!text.empty())
    grant.others.emplace(take_until(text, ','));
  if (!is_lineage_name(grant.heir) || !std::ranges::all_of(grant.others, is_lineage_name))
    return std::nullopt;
  grant.others.erase(grant.heir);
  return grant;
}

std::string delete_grant_text(const std::vector<std::string>& lineages) {
  if (lineages.empty()) return {};
  auto text = lineages.back() + ":";
  for (std::size_t i = 0; i + 1 < lineages.size(); ++i)
    text.append(i == 0 ? "" : ",").append(lineages[i]);
  return text;
}

bool give_up_list::covers(std::int64_t sequence) const {
  return std::ranges::any_of(
    sequences, [=](const auto& one) { return one.first <= sequence && sequence <= one.second; });
}

std::optional<give_up_list> parse_give_up(std::string_view text) {
  give_up_list list;
  while (!text.empty()) {
    const auto item = take_until(text, ',');
    if (const auto dots = item.find(".."); dots != item.npos) {
      const auto first = sequence_in(item.substr(0, dots));
      const auto last = sequence_in(item.substr(dots + 2));
      if (!first || !last || *first > *last) return std::nullopt;
      list.sequences.emplace_back(*first, *last);
    } else if (auto rest = item;
               is_lineage_name(take_until(rest, '/')) && has_only(rest, "0123456789abcdefinx-")) {
      list.names.emplace(item);
    } else {
      return std::nullopt;
    }
  }
  return list;
}

give_up_list give_up_in(const store_config& config) {
  return parse_give_up(config.tiered_store_give_up).value_or(give_up_list{});
}

} // namespace cafmq
