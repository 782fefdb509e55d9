#include "runtime/backup/s3_credentials.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "messages/codec/shallow_json.hpp"
#include "messages/errors.hpp"
#include "runtime/backup/xml_tree.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"
#include "runtime/storage/metadata_directory.hpp"

namespace cafmq::backup {

namespace {

/// EC2 has new credentials at least five minutes before the old ones expire.
constexpr wall_time_ms renewal_margin = 240'000;
constexpr wall_time_ms renewal_interval_min = 30'000;
constexpr std::size_t credentials_bytes_max = 64UL * 1024;

std::string trimmed(const std::string& text) {
  constexpr const char* blanks = " \t\r\n";
  const auto first = text.find_first_not_of(blanks);
  return first == text.npos ? "" : text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

s3_credentials credentials_of_profile(const std::string& text, const std::string& profile) {
  s3_credentials found;
  std::istringstream lines{text};
  bool is_wanted = false;
  for (std::string line; std::getline(lines, line);) {
    const auto equals = line.find('=');
    const auto key = trimmed(line.substr(0, equals));
    if (key.starts_with('[')) is_wanted = key == "[" + profile + "]";
    if (!is_wanted || equals == line.npos) continue;
    const auto value = trimmed(line.substr(equals + 1));
    if (key == "aws_access_key_id") found.access_key = value;
    if (key == "aws_secret_access_key") found.secret_key = value;
    if (key == "aws_session_token") found.session_token = value;
  }
  return found;
}

bool fits_header(const std::string& text) {
  return std::ranges::none_of(text, [](unsigned char c) { return c <= ' '; });
}

/// Of a refusal it shows only the code, because its message can quote the token.
caf::expected<std::string> ask_source(const http_transport& send, http_request request,
                                      const char* advice) {
  constexpr std::size_t code_bytes_max = 60;
  std::string body;
  request.response_bytes_max = credentials_bytes_max;
  const auto reply = send(request, body);
  if (reply && reply->status == 200) return body;
  const auto start = "no S3 credentials from " + request.url + ": ";
  if (!reply)
    return make_error(code_of(reply.error()), start + sentence(reply.error()) + "; " + advice);
  const auto code = parse_xml(body).child("Error").child("Code").text;
  const bool may_pass = reply->status >= 500 || reply->status == 429 || code == "Throttling"
                        || code == "IDPCommunicationError";
  return make_error(may_pass ? errc::io_error : errc::config_invalid,
                    start
                      + trimmed("it responded with " + std::to_string(reply->status) + " "
                                + shortened(code, code_bytes_max))
                      + "; " + advice);
}

caf::expected<s3_credentials> fetch_from(const s3_credentials& fixed, const http_transport&) {
  return fixed;
}

caf::expected<s3_credentials> fetch_from(const credentials_file& file, const http_transport&) {
  const auto text = read_whole_file(file.path);
  if (!text) return text.error();
  auto found = credentials_of_profile(text->value_or(""), file.profile);
  if (!found.access_key.empty() && !found.secret_key.empty()) return found;
  return make_error(
    errc::config_invalid,
    "no S3 credentials: " + file.path
      + (*text ? " has no aws_access_key_id and aws_secret_access_key in [" + file.profile + "]"
               : " does not exist")
      + ". Name a file with --credentials, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
        "select a role with --credentials-from");
}

caf::expected<s3_credentials> fetch_from(const web_identity& identity, const http_transport& send) {
  const auto text = read_whole_file(identity.token_file);
  if (!text) return text.error();
  const auto token = trimmed(text->value_or(""));
  if (token.empty())
    return make_error(errc::config_invalid,
                      "no S3 credentials: " + identity.token_file
                        + " is missing or empty; check AWS_WEB_IDENTITY_TOKEN_FILE");
  const auto form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn="
                    + query_escaped(identity.role) + "&RoleSessionName="
                    + query_escaped(identity.session) + "&WebIdentityToken=" + query_escaped(token);
  const auto body = ask_source(send,
                               {.method = "POST",
                                .url = identity.endpoint + "/",
                                .body = form,
                                .content_type = "application/x-www-form-urlencoded"},
                               "check the token, and the trust policy of the role");
  if (!body) return body.error();
  const auto root = parse_xml(*body);
  const auto& found = root.child("AssumeRoleWithWebIdentityResult").child("Credentials");
  const auto field = [&](const char* name) { return trimmed(found.child(name).text); };
  return s3_credentials{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken"),
                        parse_time(field("Expiration")).value_or(0)};
}

s3_credentials credentials_in_json(const std::string& body) {
  const auto found = parse_shallow_json(body);
  const auto field = [&](const char* name) {
    return found.contains(name) && found[name].is_string() ? found[name].get<std::string>() : "";
  };
  return s3_credentials{field("AccessKeyId"), field("SecretAccessKey"), field("Token"),
                        parse_time(field("Expiration")).value_or(0)};
}

caf::expected<s3_credentials> fetch_from(const instance_role& service, const http_transport& send) {
  const auto ask = [&](const char* method, const std::string& path, const std::string& header) {
    return ask_source(
      send,
      {.method = method,
       .url = service.endpoint + path,
       .headers = {header},
       .is_link_local = true},
      "check that the instance has a role, and the hop limit of its metadata service");
  };
  const auto token = ask("PUT", "/latest/api/token", "x-aws-ec2-metadata-token-ttl-seconds: 60");
  if (!token) return token.error();
  if (!fits_header(trimmed(*token))) return s3_credentials{};
  const auto header = "x-aws-ec2-metadata-token: " + trimmed(*token);
  const std::string roles = "/latest/meta-data/iam/security-credentials/";
  const auto listed = ask("GET", roles, header);
  if (!listed) return listed.error();
  const auto role = trimmed(*listed);
  if (!fits_header(role) || role.find_first_of("/?#") != role.npos) return s3_credentials{};
  const auto body = ask("GET", roles + role, header);
  if (!body) return body.error();
  return credentials_in_json(*body);
}

caf::expected<s3_credentials> fetch_from(const container_role& agent, const http_transport& send) {
  auto token = agent.token;
  if (!agent.token_file.empty()) {
    const auto text = read_whole_file(agent.token_file);
    if (!text) return text.error();
    token = trimmed(text->value_or(""));
  }
  if ((token.empty() && !agent.token_file.empty()) || token.find_first_of("\r\n") != token.npos)
    return make_error(errc::config_invalid,
                      "no S3 credentials: the container's token is missing, or has a line break; "
                      "check AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  http_request request{.method = "GET", .url = agent.url};
  request.is_link_local = agent.url.starts_with("http:");
  if (!token.empty()) request.headers.push_back("Authorization: " + token);
  const auto body = ask_source(send, request, "check the role of the task or the pod");
  if (!body) return body.error();
  return credentials_in_json(*body);
}

} // namespace

caf::expected<s3_credentials> fetch_credentials(const credentials_source& source,
                                                const http_transport& send) {
  auto found = std::visit([&](const auto& one) { return fetch_from(one, send); }, source);
  if (!found) return found;
  if (found->access_key.empty() || found->secret_key.empty())
    return make_error(
      errc::config_invalid,
      "no S3 credentials: the response of their source has none; check its endpoint");
  if (!fits_header(found->access_key + found->session_token))
    return make_error(errc::config_invalid,
                      "the S3 access key or session token contains a space or a line break");
  return found;
}

caf::error credentials_cache::renew(wall_time_ms now) {
  auto found = fetch_credentials(source_, send_);
  if (found) known_ = std::move(*found);
  if (!found && (known_.access_key.empty() || (known_.expires != 0 && known_.expires <= now)))
    return found.error();
  renew_at_ = std::max(now + renewal_interval_min, known_.expires - renewal_margin);
  return {};
}

caf::expected<s3_credentials> credentials_cache::current(wall_time_ms now) {
  const std::lock_guard lock{mutex_};
  if (now >= renew_at_)
    if (auto problem = renew(now)) return problem;
  return known_;
}

bool credentials_cache::replace(const s3_credentials& refused, wall_time_ms now) {
  const std::lock_guard lock{mutex_};
  return known_ != refused || (!renew(now) && known_ != refused);
}

} // namespace cafmq::backup
