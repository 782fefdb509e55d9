// Without a network. test/backup/run uses a real server.

#include <deque>
#include <doctest/doctest.h>
#include <fstream>
#include <map>

#include "messages/errors.hpp"
#include "runtime/backup/s3_location.hpp"
#include "support/child_process.hpp"

namespace s3_location_test {

using namespace cafmq;
using namespace cafmq::backup;

struct s3_stage {
  std::map<std::string, std::string> variables{{"AWS_ACCESS_KEY_ID", "the-key"},
                                               {"AWS_SECRET_ACCESS_KEY", "the-secret"},
                                               {"AWS_SESSION_TOKEN", "the-token"}};
  /// Status 0 is a broken connection. The last response is repeated.
  std::deque<std::pair<int, std::string>> responses;
  std::vector<http_request> requests;
  s3_location location{
    resolve("s3://b/x/", {.endpoint = "http://127.0.0.1:1/"}).value(),
    [this](const auto& request, auto& response) { return answer(request, response); }, [](auto) {}};

  caf::expected<s3_settings> resolve(std::string_view url, const s3_options& options = {}) {
    return resolve_s3(url, options, [this](const char* name) { return variables[name]; });
  }
  caf::expected<int> answer(const http_request& request, std::string& response) {
    requests.push_back(request);
    const auto [status, body] = responses.front();
    if (responses.size() > 1) responses.pop_front();
    response = body;
    if (status == 0) return make_error(errc::io_error, "connection reset");
    return status;
  }
};

std::string page(const std::string& key, const std::string& more) {
  return "<ListBucketResult>" + more + "<Contents><Key>" + key
         + "</Key><Size>7</Size></Contents></ListBucketResult>";
}

std::string continued(const std::string& token) {
  return "<IsTruncated>true</IsTruncated><NextContinuationToken>" + token
         + "</NextContinuationToken>";
}

TEST_CASE_FIXTURE(s3_stage, "s3_settings: the URL names bucket and prefix") {
  CHECK(resolve("s3://b", {.region = "r"}).value().bucket_url == "https://b.s3.r.amazonaws.com");
  CHECK(resolve("s3://b.c/x").value().bucket_url == "https://s3.us-east-1.amazonaws.com/b.c");
  CHECK(resolve("s3://b/").value().prefix.empty());
  CHECK(resolve("s3://b/x/y").value().prefix == "x/y/");
  for (const auto* url : {"s3://", "s3:///x", "s3://b//x", "s3://b/../x", "s3://b/a b", "gs://b"})
    CHECK_MESSAGE(!resolve(url), url);
  for (const auto* endpoint :
       {"localhost", "file:///tmp", "http://", "http://u:hidden@localhost"}) {
    const auto refused = resolve("s3://b", {.endpoint = endpoint});
    REQUIRE_FALSE(refused);
    CHECK(sentence(refused.error()).find("hidden") == std::string::npos);
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_settings: credentials come from variables or a file") {
  const test::temporary_directory home;
  std::ofstream{home / "keys"} << "[default]\naws_access_key_id = a\r\naws_secret_access_key=b=\n"
                                  "[other]\naws_access_key_id = c\naws_secret_access_key = d\n";
  CHECK(resolve("s3://b").value().credentials.secret_key == "the-secret");
  const auto named = resolve("s3://b", {.credentials_file = home / "keys"}).value().credentials;
  CHECK((named.access_key == "a" && named.secret_key == "b=" && named.session_token.empty()));
  variables["AWS_SESSION_TOKEN"] = "two\nlines";
  CHECK_FALSE(resolve("s3://b"));
  variables = {{"AWS_SHARED_CREDENTIALS_FILE", home / "keys"}, {"AWS_PROFILE", "other"}};
  CHECK(resolve("s3://b").value().credentials.access_key == "c");
  variables["AWS_ACCESS_KEY_ID"] = "without-secret";
  CHECK_FALSE(resolve("s3://b"));
  variables = {{"HOME", home.path()}};
  CHECK(sentence(resolve("s3://b").error()).starts_with("no S3 credentials"));
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: a listing follows its pages with a canonical query") {
  responses = {{200, page("x/chunks/a", continued("1/+=&amp;"))}, {200, page("x/chunks/b", "")}};
  std::map<std::string, std::int64_t> found;
  const auto add = [&](const std::string& object, std::int64_t bytes) { found[object] = bytes; };
  REQUIRE(location.list("chunks", add));
  CHECK(found == decltype(found){{"chunks/a", 7}, {"chunks/b", 7}});
  CHECK(requests.back().url
        == "http://127.0.0.1:1/b/?continuation-token=1%2F%2B%3D%26&list-type=2&max-keys=1000"
           "&prefix=x%2Fchunks%2F");
  for (const auto& broken : {page("a", continued("")), page("a", continued("same")),
                             page("a", "").substr(0, 40), std::string{"<html></html>"}}) {
    responses = {{200, broken}};
    CHECK_FALSE(location.list("chunks", add));
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: an upload has checksums, and is repeated if it breaks") {
  responses = {{0, ""}, {503, ""}, {400, "<Code>BadDigest</Code>"}, {200, ""}};
  REQUIRE(location.put("chunks/a", "abc"));
  REQUIRE(requests.size() == 4);
  CHECK(requests.back().url == "http://127.0.0.1:1/b/x/chunks/a");
  CHECK(requests.back().headers
        == std::vector<std::string>{
          "content-md5: kAFQmDzST7DWlj99KOF/cg==",
          "x-amz-content-sha256: ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
          "x-amz-security-token: the-token"});
  responses = {{500, ""}};
  CHECK(sentence(location.put("chunks/a", "abc").error())
        == "cannot write s3://b/x/chunks/a: the server responded with 500, in 7 attempts");
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: a refusal is final, and shows no credentials") {
  std::string out;
  responses = {{404, "<Code>NoSuchKey</Code>"},
               {404, "<Code>NoSuchBucket</Code>"},
               {403, "<Code>AccessDenied</Code><Message>the-key the-secret the-token</Message>"}};
  CHECK_FALSE(location.get("a", 1, out).value());
  CHECK(sentence(location.get("a", 1, out).error()).ends_with("create the bucket first"));
  CHECK(sentence(location.get("a", 1, out).error()).find("AccessDenied (*** *** ***)") != out.npos);
  CHECK(requests.size() == 3);
}

} // namespace s3_location_test
