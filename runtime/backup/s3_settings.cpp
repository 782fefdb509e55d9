#include "runtime/backup/s3_settings.hpp"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <sstream>

#include "messages/errors.hpp"
#include "runtime/storage/metadata_directory.hpp"

namespace cafmq::backup {

namespace {

caf::error invalid_s3(std::string what) {
  return make_error(errc::config_invalid, std::move(what));
}

std::string first_set(std::initializer_list<std::string> values) {
  const auto* found = std::ranges::find_if_not(values, &std::string::empty);
  return found == values.end() ? std::string{} : *found;
}

/// Whether it has only ASCII letters, digits and `others`.
bool consists_of(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [=](unsigned char c) {
    return (c < 128 && std::isalnum(c) != 0) || others.find(static_cast<char>(c)) != others.npos;
  });
}

std::string trimmed(const std::string& text) {
  constexpr const char* blanks = " \t\r";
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

caf::expected<s3_credentials> find_credentials(const s3_options& options,
                                               const environment& variable) {
  s3_credentials found{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                       variable("AWS_SESSION_TOKEN")};
  const auto is_complete = [&] { return !found.access_key.empty() && !found.secret_key.empty(); };
  if (options.credentials_file.empty() && !(found.access_key + found.secret_key).empty()) {
    if (is_complete()) return found;
    return invalid_s3("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
  }
  const auto path = first_set({options.credentials_file, variable("AWS_SHARED_CREDENTIALS_FILE"),
                               variable("HOME") + "/.aws/credentials"});
  const auto text = read_whole_file(path);
  if (!text) return text.error();
  const auto profile = first_set({variable("AWS_PROFILE"), "default"});
  found = credentials_of_profile(text->value_or(""), profile);
  if (is_complete()) return found;
  return invalid_s3(
    "no S3 credentials: " + path
    + (*text ? " has no aws_access_key_id and aws_secret_access_key in [" + profile + "]"
             : " does not exist")
    + ". Name a file with --credentials, or set AWS_ACCESS_KEY_ID and "
      "AWS_SECRET_ACCESS_KEY");
}

caf::expected<std::string> url_of_bucket(std::string endpoint, const std::string& bucket,
                                         const std::string& region) {
  if (endpoint.empty()) {
    const auto host = "s3." + region + ".amazonaws.com";
    // The wildcard of AWS's certificate covers no name with a dot.
    return bucket.find('.') == bucket.npos ? "https://" + bucket + "." + host
                                           : "https://" + host + "/" + bucket;
  }
  if (endpoint.ends_with('/')) endpoint.pop_back();
  const bool is_http = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  const auto host = is_http ? endpoint.substr(endpoint.find("//") + 2) : "";
  if (host.empty() || !consists_of(host, ".-_:[]")) // it is not shown: it may hold a password
    return invalid_s3("the S3 endpoint must be http://HOST[:PORT] or https://HOST[:PORT]");
  return endpoint + "/" + bucket;
}

} // namespace

caf::expected<s3_settings> resolve_s3(std::string_view url, const s3_options& options,
                                      const environment& variable) {
  s3_settings settings;
  settings.name = url.substr(0, url.find_last_not_of('/') + 1);
  const auto path = settings.name.substr(std::min(s3_scheme.size(), settings.name.size())) + "/";
  // Versions of libcurl differ in how they sign a path with escaped characters.
  if (!url.starts_with(s3_scheme) || !consists_of(path, "._-/") || path.starts_with('/')
      || path.starts_with('.') || path.find("//") != path.npos || path.find("./") != path.npos)
    return invalid_s3("an S3 location is s3://BUCKET[/PREFIX], with names of letters, digits, '.', "
                      "'_' and '-' that do not end in '.'");
  settings.prefix = path.substr(path.find('/') + 1);
  settings.region = first_set(
    {options.region, variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), "us-east-1"});
  if (!consists_of(settings.region, "-_"))
    return invalid_s3("an S3 region has only letters, digits, '_' and '-'");
  auto bucket_url = url_of_bucket(
    first_set({options.endpoint, variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL")}),
    path.substr(0, path.find('/')), settings.region);
  if (!bucket_url) return bucket_url.error();
  settings.bucket_url = std::move(*bucket_url);
  settings.ca_bundle = variable("AWS_CA_BUNDLE");
  auto credentials = find_credentials(options, variable);
  if (!credentials) return credentials.error();
  if (std::ranges::any_of(credentials->access_key + credentials->session_token,
                          [](unsigned char c) { return c <= ' '; })) // these go into headers
    return invalid_s3("the S3 access key or session token contains a space or a line break");
  settings.credentials = std::move(*credentials);
  return settings;
}

} // namespace cafmq::backup
