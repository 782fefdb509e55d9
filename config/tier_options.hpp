#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/store_config.hpp"

namespace cafmq {

// The settings of a tier that have a syntax of their own.

/// What a tier's URL or the options of `cafmq backup` say; empty where they say nothing.
struct bucket_options {
  std::string endpoint{};
  std::string region{};
  std::string credentials_file{};
  std::string credentials_from{}; ///< web-identity, instance-role or container
  std::string addressing{};       ///< path or virtual
  std::string encryption{};       ///< AES256, aws:kms or aws:kms:dsse
  std::string kms_key{};
  std::string storage_class{};
};
/// Of those with fixed values. Error: config_invalid.
caf::expected<void> check_bucket_options(const bucket_options& options);

struct tier_url {
  std::string place; ///< `s3://BUCKET[/PREFIX]`
  bucket_options options{};
};
/// `s3://BUCKET[/PREFIX][?OPTION=VALUE&...]`. No error quotes a value. Error: config_invalid.
caf::expected<tier_url> parse_tier_url(std::string_view url);

/// tieredStoreDeleteGrant
struct delete_grant {
  std::string heir{};
  std::set<std::string> others{};
};
/// nullopt: it is malformed. An empty text grants nothing.
std::optional<delete_grant> parse_delete_grant(std::string_view text);
/// For the last of these lineages, in all before it.
std::string delete_grant_text(const std::vector<std::string>& lineages);

/// tieredStoreGiveUp
struct give_up_list {
  std::set<std::string> names{};
  std::vector<std::pair<std::int64_t, std::int64_t>> sequences{}; ///< first and last

  bool empty() const { return names.empty() && sequences.empty(); }
  bool covers(std::int64_t sequence) const;
};
/// nullopt: it is malformed.
std::optional<give_up_list> parse_give_up(std::string_view text);
give_up_list give_up_in(const store_config& config);

} // namespace cafmq
