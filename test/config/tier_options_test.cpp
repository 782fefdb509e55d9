#include <doctest/doctest.h>

#include "config/tier_options.hpp"
#include "messages/errors.hpp"

namespace tier_options_test {

using namespace cafmq;

TEST_CASE("tier_options: a URL has only known options and values") {
  const auto url =
    parse_tier_url("s3://b/x?sse=aws:kms&sse-kms-key-id=k&storage-class=STANDARD_IA");
  REQUIRE(url);
  CHECK(url->place == "s3://b/x");
  CHECK(url->options.kms_key == "k");
  CHECK(url->options.storage_class == "STANDARD_IA");
  for (const std::string query : {"regoin=hidden", "sse=hidden", "sse=AES256&sse-kms-key-id=hidden",
                                  "credentials-from=hidden", "storage-class=DEEP_ARCHIVE"}) {
    const auto refused = parse_tier_url("s3://b?" + query);
    REQUIRE_MESSAGE(!refused, query);
    CHECK(sentence(refused.error()).find("hidden") == std::string::npos);
  }
}

TEST_CASE("tier_options: a grant names its heir, and a give-up its objects") {
  const auto grant = parse_delete_grant(delete_grant_text({"aa", "bb", "cc"})).value();
  CHECK(grant.heir == "cc");
  CHECK(grant.others == std::set<std::string>{"aa", "bb"});
  CHECK_FALSE(parse_delete_grant("true"));
  const auto list = parse_give_up("aa/3-bb-1-0,5..7").value();
  CHECK(list.names == std::set<std::string>{"aa/3-bb-1-0"});
  CHECK((list.covers(5) && list.covers(7) && !list.covers(3) && !list.covers(8)));
  for (const auto* text : {"7..5", "5..", "all"})
    CHECK_MESSAGE(!parse_give_up(text), text);
}

} // namespace tier_options_test
