#include <doctest/doctest.h>

#include "messages/remoting/signature.hpp"

namespace signature_test {

using namespace cafmq::remoting;

namespace {

/// Request 38 as RocketMQ's Java client 4.9.7 has signed it, for user wireuser.
command signed_request() {
  command request;
  request.code = 38;
  request.fields = {{"Signature", "Kzie3jaZ8Uwy5SwcqRdhzR0WM1g="},
                    {"AccessKey", "wireuser"},
                    {"consumerGroup", "acl_cg"}};
  return request;
}

} // namespace

TEST_CASE("signature: that of Apache's client is understood") {
  auto request = signed_request();
  CHECK(is_signed_with(request, "wiresecret2"));
  CHECK_FALSE(is_signed_with(request, "wrongsecret"));
  CHECK_FALSE(is_signed_with(request, ""));
  request.fields.back().second = "other";
  CHECK_FALSE(is_signed_with(request, "wiresecret2"));
  request.fields.clear();
  CHECK_FALSE(is_signed_with(request, "wiresecret2"));
}

TEST_CASE("signature: it covers the body, and not what some clients leave out") {
  const command_fields fields{{"AccessKey", "anna"}, {"topic", "orders"}};
  const auto signature = signature_of(fields, "body", "secret");
  command request;
  request.body = "body";
  request.fields = {{"topic", "orders"},
                    {"AccessKey", "anna"},
                    {"Signature", signature},
                    {"_UNIQUE_KEY_QUERY", "true"}};
  CHECK(is_signed_with(request, "secret"));
  request.body = "other";
  CHECK_FALSE(is_signed_with(request, "secret"));
}

TEST_CASE("signature: a digest depends on its own secret, and not on the one before") {
  const auto first = hmac_sha1("first", "text", "");
  CHECK(hmac_sha1("first", "text", "") == first);
  const auto other = hmac_sha1("other", "text", "");
  const auto without = hmac_sha1("", "text", "");
  CHECK(other != first);
  CHECK(without != other);
  CHECK(hmac_sha1("other", "text", "") == other);
  CHECK(hmac_sha1("first", "te", "xt") == first);
  CHECK(hmac_sha1("", "text", "") == without);
}

} // namespace signature_test
