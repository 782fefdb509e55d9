#include "runtime/backup/s3_settings.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cctype>
#include <cstdlib>
#include <initializer_list>

#include "messages/errors.hpp"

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

std::string aws_endpoint(const char* service, const std::string& region) {
  return std::string{"https://"} + service + "." + region
         + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
}

caf::expected<std::string> checked_endpoint(std::string endpoint, const std::string& service) {
  if (endpoint.ends_with('/')) endpoint.pop_back();
  if (is_endpoint(endpoint)) return endpoint;
  // It is not shown: it may hold a password.
  return invalid_s3("the " + service
                    + " endpoint must be http://HOST[:PORT] or https://HOST[:PORT]");
}

/// As AWS's SDKs: without TLS, the token goes only to this machine or to the agents of ECS and EKS.
caf::expected<credentials_source> find_container_role(const environment& variable) {
  const auto relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const auto url = relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                    : "http://169.254.170.2" + relative;
  if (url.empty())
    return invalid_s3("the credentials of a container need AWS_CONTAINER_CREDENTIALS_RELATIVE_URI "
                      "or AWS_CONTAINER_CREDENTIALS_FULL_URI");
  const auto origin = url.substr(0, url.find('/', url.find("//") + 2));
  auto host = origin.substr(std::min(origin.find("//") + 2, origin.size()));
  if (const auto port = host.rfind(':'); port != host.npos && !host.ends_with(']'))
    host.resize(port);
  in_addr address{};
  const bool is_local =
    (::inet_pton(AF_INET, host.c_str(), &address) == 1 && host.starts_with("127."))
    || host == "localhost" || host == "[::1]" || host == "169.254.170.2" || host == "169.254.170.23"
    || host == "[fd00:ec2::23]";
  if (!is_endpoint(origin) || (!is_local && !url.starts_with("https://")))
    return invalid_s3("the URI of a container's credentials must use https, or name a loopback "
                      "address or the agent of ECS or EKS");
  return credentials_source{container_role{url, variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                                           variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")}};
}

caf::expected<credentials_source> find_role(const std::string& kind, const std::string& region,
                                            const environment& variable) {
  if (kind == "instance-role") {
    const auto endpoint = checked_endpoint(
      first_set({variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://169.254.169.254"}),
      "metadata");
    if (!endpoint) return endpoint.error();
    return credentials_source{instance_role{*endpoint}};
  }
  if (kind == "container") return find_container_role(variable);
  const auto endpoint =
    checked_endpoint(first_set({variable("AWS_ENDPOINT_URL_STS"), variable("AWS_ENDPOINT_URL"),
                                aws_endpoint("sts", region)}),
                     "STS");
  if (!endpoint) return endpoint.error();
  const web_identity identity{*endpoint, variable("AWS_WEB_IDENTITY_TOKEN_FILE"),
                              variable("AWS_ROLE_ARN"),
                              first_set({variable("AWS_ROLE_SESSION_NAME"), "cafmq"})};
  if (identity.token_file.empty() || identity.role.empty())
    return invalid_s3("a web identity needs AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
  return credentials_source{identity};
}

caf::expected<credentials_source> find_keys(const s3_options& options,
                                            const environment& variable) {
  const s3_credentials fixed{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                             variable("AWS_SESSION_TOKEN")};
  credentials_source source = fixed;
  if (!options.credentials_file.empty() || (fixed.access_key + fixed.secret_key).empty())
    source =
      credentials_file{first_set({options.credentials_file, variable("AWS_SHARED_CREDENTIALS_FILE"),
                                  variable("HOME") + "/.aws/credentials"}),
                       first_set({variable("AWS_PROFILE"), "default"})};
  else if (fixed.access_key.empty() || fixed.secret_key.empty())
    return invalid_s3("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
  if (const auto found = fetch_credentials(source, {}); !found) return found.error();
  return source;
}

caf::expected<s3_address> find_address(const std::string& bucket, const s3_options& options,
                                       const environment& variable) {
  s3_address address{
    bucket,
    first_set(
      {options.region, variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), "us-east-1"}),
    first_set({options.endpoint, variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL")})};
  if (!is_region_name(address.region))
    return invalid_s3("an S3 region has only letters, digits, '_' and '-'");
  if (address.endpoint.empty()) {
    // The wildcard of AWS's certificate covers no name with a dot.
    address.is_virtual_host = bucket.find('.') == bucket.npos;
  } else {
    auto endpoint = checked_endpoint(address.endpoint, "S3");
    if (!endpoint) return endpoint.error();
    address.endpoint = std::move(*endpoint);
    address.is_virtual_host =
      address.endpoint.ends_with(".aliyuncs.com") || address.endpoint.ends_with(".myqcloud.com");
  }
  if (!options.addressing.empty()) address.is_virtual_host = options.addressing == "virtual";
  return address;
}

} // namespace

std::string process_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool is_region_name(std::string_view text) { return !text.empty() && consists_of(text, "-_"); }

bool is_endpoint(std::string_view text) {
  if (!text.starts_with("http://") && !text.starts_with("https://")) return false;
  const auto host = text.substr(text.find("//") + 2);
  return !host.empty() && consists_of(host, ".-_:[]");
}

std::string s3_address::url() const {
  auto server = endpoint.empty() ? aws_endpoint("s3", region) : endpoint;
  return is_virtual_host ? server.insert(server.find("//") + 2, bucket + ".")
                         : server + "/" + bucket;
}

caf::expected<s3_settings> resolve_s3(std::string_view url, const s3_options& options,
                                      const environment& variable) {
  s3_settings settings;
  settings.name = url.substr(0, url.find_last_not_of('/') + 1);
  const auto path = settings.name.substr(std::min(s3_scheme.size(), settings.name.size())) + "/";
  // The path is signed as it is written.
  if (!url.starts_with(s3_scheme) || !consists_of(path, "._-/") || path.starts_with('/')
      || path.starts_with('.') || path.find("//") != path.npos || path.find("./") != path.npos)
    return invalid_s3("an S3 location is s3://BUCKET[/PREFIX], with names of letters, digits, '.', "
                      "'_' and '-' that do not end in '.'");
  if (const auto checked = check_bucket_options(options); !checked) return checked.error();
  for (const auto& [header, value] :
       {std::pair{"x-amz-server-side-encryption: ", &options.encryption},
        {"x-amz-server-side-encryption-aws-kms-key-id: ", &options.kms_key},
        {"x-amz-storage-class: ", &options.storage_class}})
    if (!value->empty()) settings.write_headers.push_back(header + *value);
  settings.prefix = path.substr(path.find('/') + 1);
  auto address = find_address(path.substr(0, path.find('/')), options, variable);
  if (!address) return address.error();
  settings.address = std::move(*address);
  settings.has_fixed_addressing = !options.addressing.empty();
  settings.ca_bundle = variable("AWS_CA_BUNDLE");
  auto credentials = options.credentials_from.empty()
                       ? find_keys(options, variable)
                       : find_role(options.credentials_from, settings.address.region, variable);
  if (!credentials) return credentials.error();

  settings.credentials = std::move(*credentials);
  return settings;
}

} // namespace cafmq::backup
