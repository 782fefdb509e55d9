// Without a network. test/backup uses a real server.

#include <deque>
#include <doctest/doctest.h>
#include <fstream>
#include <map>

#include "messages/errors.hpp"
#include "runtime/backup/s3_location.hpp"
#include "runtime/backup/s3_signature.hpp"
#include "runtime/backup/xml_tree.hpp"
#include "support/child_process.hpp"
#include "support/mutated_text.hpp"

namespace s3_location_test {

using namespace cafmq;
using namespace cafmq::backup;

s3_credentials keys_of(const caf::expected<s3_settings>& settings) {
  return fetch_credentials(settings.value().credentials, {}).value();
}

std::string error_of(const std::string& code) { return "<Error><Code>" + code + "</Code></Error>"; }

struct canned {
  int status = 0;
  std::string body;
  std::map<std::string, std::string> headers{};
};

struct s3_stage {
  std::map<std::string, std::string> variables{{"AWS_ACCESS_KEY_ID", "the-key"},
                                               {"AWS_SECRET_ACCESS_KEY", "the-secret"},
                                               {"AWS_SESSION_TOKEN", "the-token"}};
  /// Status 0 is a broken connection. The last response is repeated.
  std::deque<canned> responses;
  std::vector<http_request> requests;
  std::vector<std::string> bodies;
  wall_time_ms now = 1'800'000'000'000; // 2027-01-15T08:00:00Z
  s3_location location = open({.endpoint = "http://127.0.0.1:1/"});

  s3_location open(const s3_options& options) {
    const auto send = [this](const auto& request, auto& response) {
      return answer(request, response);
    };
    return {resolve("s3://b/x/", options).value(), {send, [](auto) {}, [this] { return now; }}};
  }
  signing_key last_key() const { return requests.back().signature.value_or(signing_key{}); }

  caf::expected<s3_settings> resolve(std::string_view url, const s3_options& options = {}) {
    return resolve_s3(url, options, [this](const char* name) { return variables[name]; });
  }
  caf::expected<http_reply> answer(const http_request& request, std::string& response) {
    requests.push_back(request);
    bodies.emplace_back(request.body);
    const auto [status, body, headers] = responses.front();
    if (responses.size() > 1) responses.pop_front();
    response = body;
    if (status == 0) return make_error(errc::io_error, "connection reset");
    return http_reply{status, headers};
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
  CHECK(resolve("s3://b", {.region = "r"}).value().address.url() == "https://b.s3.r.amazonaws.com");
  CHECK(resolve("s3://b.c/x").value().address.url() == "https://s3.us-east-1.amazonaws.com/b.c");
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
  CHECK(keys_of(resolve("s3://b")).secret_key == "the-secret");
  const auto named = keys_of(resolve("s3://b", {.credentials_file = home / "keys"}));
  CHECK((named.access_key == "a" && named.secret_key == "b=" && named.session_token.empty()));
  variables["AWS_SESSION_TOKEN"] = "two\nlines";
  CHECK_FALSE(resolve("s3://b"));
  variables = {{"AWS_SHARED_CREDENTIALS_FILE", home / "keys"}, {"AWS_PROFILE", "other"}};
  CHECK(keys_of(resolve("s3://b")).access_key == "c");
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
  responses = {{0, ""}, {503, ""}, {400, "<Error><Code>BadDigest</Code></Error>"}, {200, ""}};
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
  responses = {
    {404, "<Error><Code>NoSuchKey</Code></Error>"},
    {404, "<Error><Code>NoSuchBucket</Code></Error>"},
    {403,
     "<Error><Code>AccessDenied</Code><Message>the-key the-secret the-token</Message></Error>"}};
  CHECK_FALSE(location.get("a", 1, out).value());
  CHECK(sentence(location.get("a", 1, out).error()).ends_with("create the bucket first"));
  CHECK(sentence(location.get("a", 1, out).error()).find("AccessDenied (*** *** ***)") != out.npos);
  CHECK(requests.size() == 3);
}

TEST_CASE_FIXTURE(s3_stage, "s3_settings: China and virtual hosts") {
  const auto url = [&](const s3_options& options) {
    return resolve("s3://b", options).value().address.url();
  };
  CHECK(url({.region = "cn-north-1"}) == "https://b.s3.cn-north-1.amazonaws.com.cn");
  CHECK(url({.endpoint = "https://oss-cn-hangzhou.aliyuncs.com"})
        == "https://b.oss-cn-hangzhou.aliyuncs.com");
  CHECK(url({.endpoint = "http://localhost:1", .addressing = "virtual"}) == "http://b.localhost:1");
  CHECK_FALSE(resolve("s3://b", {.addressing = "other"}));
  auto bucket = open({.endpoint = "http://localhost:1"});
  responses = {{403, error_of("SecondLevelDomainForbidden")}, {200, ""}};
  REQUIRE(bucket.remove("a"));
  REQUIRE(bucket.remove("a"));
  CHECK(requests.size() == 3);
  CHECK(requests.back().url == "http://b.localhost:1/x/a");
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: a refusal names its own cause") {
  auto bucket = open({.endpoint = "http://localhost:1", .addressing = "path"});
  for (const auto& [code, advice] : {std::pair{"PathStyleDomainForbidden", "--addressing virtual"},
                                     {"RequestTimeTooSkewed", "correct this machine's clock"},
                                     {"InvalidAccessKeyId", "access key is unknown"},
                                     {"SignatureDoesNotMatch", "secret key is wrong"}}) {
    responses = {{403, error_of(code)}};
    const bool is_named = sentence(bucket.remove("a").error()).find(advice) != std::string::npos;
    CHECK(is_named);
  }
}

TEST_CASE("s3_signature: an upload signs its content type") {
  http_request request{"PUT", "http://localhost:1/b/a", "abc"};
  request.headers = {"x-amz-content-sha256: 0"};
  const auto headers = signature_headers(request, {}, 0);
  CHECK(headers.back().find("SignedHeaders=content-type;host;") != std::string::npos);
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: an error inside a 200 response is an error") {
  std::string out;
  responses = {{200, "\n <?xml version=\"1.0\"?>" + error_of("InternalError")}, {200, ""}};
  CHECK(location.put("a", "abc"));
  CHECK(requests.size() == 2);
  const auto denied = error_of("AccessDenied");
  responses = {{200, denied}};
  CHECK_FALSE(location.put("a", "abc"));
  CHECK_FALSE(location.remove("a"));
  CHECK_FALSE(location.get("a", 1'000, out));
  CHECK(location.get("a", std::ssize(denied), out).value()); // a chunk may hold anything
}

TEST_CASE_FIXTURE(s3_stage,
                  "s3_location: redirects are followed, but not away from TLS or for ever") {
  auto bucket = open({.endpoint = "https://localhost:1"});
  responses = {{301, error_of("PermanentRedirect"), {{"x-amz-bucket-region", "eu-west-1"}}},
               {307, "", {{"location", "https://localhost:2/b/x/a"}}},
               {200, ""}};
  REQUIRE(bucket.put("a", "abc"));
  CHECK(requests.back().url == "https://localhost:2/b/x/a");
  CHECK(bodies.back() == "abc");
  CHECK(last_key().region == "eu-west-1");
  for (const std::string next :
       {"http://localhost:2/a", "file:///a", "https://u@localhost/", "/again"}) {
    requests.clear();
    responses = {{307, "", {{"location", next}}}};
    CHECK_FALSE(bucket.put("a", "abc"));
    CHECK(requests.size() == (next == "/again" ? 6 : 1));
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: archived objects are not readable") {
  const auto is_readable = [&](const std::string& storage_class, const canned& head = {}) {
    responses = {{200, "<ListBucketResult><Contents><Key>x/chunks/a</Key><StorageClass>"
                         + storage_class + "</StorageClass></Contents></ListBucketResult>"},
                 head};
    bool is_listed = false;
    REQUIRE(location.list_readable("chunks", [&](const auto&, auto) { is_listed = true; }));
    return is_listed;
  };
  for (const auto* archive : {"GLACIER", "DEEP_ARCHIVE", "ColdArchive"})
    CHECK_FALSE(is_readable(archive));
  CHECK(is_readable("GLACIER_IR"));
  CHECK_FALSE(
    is_readable("INTELLIGENT_TIERING", {200, "", {{"x-amz-archive-status", "ARCHIVE_ACCESS"}}}));
  CHECK(is_readable("INTELLIGENT_TIERING", {200, ""}));
  responses = {{403, error_of("InvalidObjectState")}};
  std::string out;
  CHECK(sentence(location.get("a", 1, out).error()).find("is archived") != out.npos);
}

TEST_CASE_FIXTURE(s3_stage, "s3_credentials: a file is read again when its keys are refused") {
  const test::temporary_directory home;
  const auto write = [&](const char* key) {
    std::ofstream{home / "keys"} << "[default]\naws_secret_access_key=s\naws_access_key_id=" << key;
  };
  write("old");
  auto bucket = open({.endpoint = "http://127.0.0.1:1", .credentials_file = home / "keys"});
  responses = {{200, ""}, {400, error_of("ExpiredToken")}, {200, ""}};
  REQUIRE(bucket.remove("a"));
  write("new");
  REQUIRE(bucket.remove("a"));
  CHECK(last_key().access_key == "new");
}

std::string sts_response(const std::string& key) {
  return "<AssumeRoleWithWebIdentityResponse "
         "xmlns='urn:sts'><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>"
         + key
         + "</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</"
           "SessionToken><Expiration>2027-01-15T09:00:00Z</Expiration></Credentials></"
           "AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";
}

TEST_CASE_FIXTURE(s3_stage, "s3_credentials: a web identity must be selected, and is renewed") {
  const test::temporary_directory home;
  variables = {{"HOME", home.path()},
               {"AWS_ROLE_ARN", "arn:role"},
               {"AWS_WEB_IDENTITY_TOKEN_FILE", home / "token"},
               {"AWS_ENDPOINT_URL_STS", "http://127.0.0.1:2"}};
  std::ofstream{home / "token"} << "first\n";
  CHECK_FALSE(resolve("s3://b"));
  auto bucket = open({.endpoint = "http://127.0.0.1:1", .credentials_from = "web-identity"});
  const auto key_after = [&](wall_time_ms minutes, std::deque<canned> from_sts) {
    now += minutes * 60'000;
    responses = std::move(from_sts);
    responses.push_back({200, ""});
    REQUIRE(bucket.remove("a"));
    return last_key().access_key;
  };
  CHECK(key_after(0, {{200, sts_response("one")}}) == "one");
  CHECK(requests[0].url == "http://127.0.0.1:2/");
  CHECK_FALSE(requests[0].signature);
  CHECK(key_after(50, {}) == "one");
  CHECK(requests.size() == 3);
  CHECK(key_after(7, {{503, ""}}) == "one");
  std::ofstream{home / "token"} << "second";
  CHECK(key_after(1, {{200, sts_response("two")}}) == "two");
  CHECK(
    bodies.end()[-2].ends_with("RoleArn=arn%3Arole&RoleSessionName=cafmq&WebIdentityToken=second"));
}

TEST_CASE_FIXTURE(s3_stage, "s3_credentials: an instance role needs a session token") {
  variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:2/";
  const std::string keys =
    R"({"AccessKeyId":"one","SecretAccessKey":"s","Token":"t","Expiration":"2027-01-15T09:00:00Z"})";
  const auto remove = [&](const std::string& json) {
    requests.clear();
    responses = {{200, "session"}, {200, "role\n"}, {200, json}, {200, ""}};
    return static_cast<bool>(
      open({.endpoint = "http://127.0.0.1:1", .credentials_from = "instance-role"}).remove("a"));
  };
  REQUIRE(remove(keys));
  CHECK(requests[2].url == "http://127.0.0.1:2/latest/meta-data/iam/security-credentials/role");
  CHECK(requests[2].headers == std::vector<std::string>{"x-aws-ec2-metadata-token: session"});
  CHECK(last_key().access_key == "one");
  for (unsigned seed = 0; seed < 3'000; ++seed) {
    const bool is_done = remove(test::mutated_text(keys, seed));
    REQUIRE_MESSAGE(is_done == !last_key().secret_key.empty(), seed);
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_settings: a container's token goes only to its agent") {
  const auto agent = [&](const char* name, const std::string& value) {
    variables = {{name, value}};
    const auto found = resolve("s3://b", {.credentials_from = "container"});
    return found ? std::get<container_role>(found->credentials).url : "";
  };
  CHECK(agent("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/x") == "http://169.254.170.2/v2/x");
  CHECK(agent("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "@other/").empty());
  CHECK(agent("HOME", "/").empty());
  for (const std::string url : {"http://169.254.170.23/v1/credentials", "http://[fd00:ec2::23]/v1",
                                "http://127.0.0.1:2/x", "https://agent.invalid/x"})
    CHECK(agent("AWS_CONTAINER_CREDENTIALS_FULL_URI", url) == url);
  for (const auto* url : {"http://agent.invalid/x", "http://127.0.0.1.invalid/x",
                          "http://127.0.0.1@agent.invalid/", "file:///x"})
    CHECK_MESSAGE(agent("AWS_CONTAINER_CREDENTIALS_FULL_URI", url).empty(), url);
}

TEST_CASE_FIXTURE(s3_stage, "s3_credentials: a container's role is renewed with its newest token") {
  const test::temporary_directory home;
  variables = {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:2/v1/credentials"},
               {"AWS_CONTAINER_AUTHORIZATION_TOKEN", "unused"},
               {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", home / "token"}};
  auto bucket = open({.endpoint = "http://127.0.0.1:1", .credentials_from = "container"});
  for (const std::string token : {"one", "two"}) {
    std::ofstream{home / "token"} << token << "\n";
    responses = {
      {200, R"({"SecretAccessKey":"s","Expiration":"2027-01-15T09:00:00Z","AccessKeyId":")" + token
              + "\"}"},
      {200, ""}};
    REQUIRE(bucket.remove("a"));
    CHECK(requests.end()[-2].url == "http://127.0.0.1:2/v1/credentials");
    CHECK(requests.end()[-2].headers == std::vector{"Authorization: " + token});
    CHECK(last_key().access_key == token);
    now += wall_time_ms{58} * 60'000;
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: only writes name the encryption and the storage class") {
  auto bucket = open({.endpoint = "http://127.0.0.1:1",
                      .encryption = "aws:kms",
                      .kms_key = "alias/tier",
                      .storage_class = "STANDARD_IA"});
  responses = {{200, ""}};
  std::string out;
  REQUIRE(bucket.put("a", "abc"));
  REQUIRE(bucket.get("a", 1, out));
  for (const auto* header : {"x-amz-server-side-encryption: aws:kms",
                             "x-amz-server-side-encryption-aws-kms-key-id: alias/tier",
                             "x-amz-storage-class: STANDARD_IA"}) {
    CHECK(std::ranges::count(requests[0].headers, header) == 1);
    CHECK(std::ranges::count(requests[1].headers, header) == 0);
  }
}

TEST_CASE("s3_signature: the examples of S3's documentation, and the order of headers") {
  const auto sign = [](const std::string& target, std::vector<std::string> headers) {
    headers.emplace_back(
      "x-amz-content-sha256: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    signing_key key;
    key.access_key = "AKIAIOSFODNN7EXAMPLE";
    key.secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
    key.region = "us-east-1";
    const auto url = "https://examplebucket.s3.amazonaws.com" + target;
    return signature_headers({.method = "GET", .url = url, .headers = headers}, key,
                             1'369'353'600'000)
      .back();
  };
  CHECK(sign("/test.txt", {"range: bytes=0-9"})
          .ends_with("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  CHECK(sign("/?max-keys=2&prefix=J", {})
          .ends_with("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
  CHECK(sign("/", {"x-b-c: 1", "x-b: 2"}).find(";x-b;x-b-c,") != std::string::npos);
}

TEST_CASE("xml_tree: it reads what XML allows, and refuses the rest") {
  const std::string text =
    "<s:a xmlns:s='x'><!-- <b>no</b> --><b c='>'>&#x41;<![CDATA[<]]></b><e/></s:a>";
  CHECK(parse_xml(text).name == "a");
  CHECK(parse_xml(text).child("b").text == "A<");
  CHECK(parse_xml("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>").name.empty());
  std::string deep = "<a/>";
  for (int depth = 2; depth < 40; ++depth) {
    deep.insert(0, "<a>").append("</a>");
    CHECK(parse_xml(deep).name.empty() == (depth >= 16));
  }
  for (unsigned seed = 0; seed < 20'000; ++seed) {
    const auto damaged = test::mutated_text(seed % 2 == 0 ? text : sts_response("k"), seed);
    REQUIRE_MESSAGE(damaged.find(parse_xml(damaged).name) != damaged.npos, seed);
  }
}

TEST_CASE_FIXTURE(s3_stage, "s3_location: a ranged read accepts only its range") {
  std::string part;
  responses = {{206, "abc"},
               {200, "abc"},
               {206, "ab"},
               {404, error_of("NoSuchBucket")},
               {404, error_of("NoSuchKey")}};
  CHECK(location.get_range("a", 5, 3, part).value());
  CHECK(requests.back().headers.front() == "range: bytes=5-7");
  for (int i = 0; i < 3; ++i)
    CHECK_FALSE(location.get_range("a", 5, 3, part));
  CHECK_FALSE(location.get_range("a", 5, 3, part).value());
}

} // namespace s3_location_test
