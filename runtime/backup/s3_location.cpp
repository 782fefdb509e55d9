#include "runtime/backup/s3_location.hpp"

#include <algorithm>
#include <cassert>
#include <cctype>
#include <charconv>
#include <thread>

#include "actors/support/log.hpp"
#include "messages/errors.hpp"
#include "runtime/backup/curl_transport.hpp"
#include "runtime/backup/xml_tree.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::backup {

namespace {

/// A page has up to 1,000 keys of up to 1 KiB.
constexpr std::size_t page_bytes_max = 4UL * 1024 * 1024;

} // namespace

caf::expected<std::shared_ptr<object_location>> s3_location::open(const s3_settings& settings) {
  const auto is_cancelled = std::make_shared<std::atomic<bool>>(false);
  auto send = make_curl_transport(settings.ca_bundle, [=] { return is_cancelled->load(); });
  if (!send) return send.error();
  const auto pause = [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); };
  auto opened =
    std::make_shared<s3_location>(settings, s3_ports{std::move(*send), pause, system_wall_clock()});
  opened->is_cancelled_ = is_cancelled;
  return std::shared_ptr<object_location>{std::move(opened)};
}

caf::error s3_location::failure(const char* verb, const std::string& object,
                                const caf::error& why) const {
  return make_error(code_of(why), std::string{"cannot "} + verb + " " + name_ + "/" + object + ": "
                                    + sentence(why));
}

caf::expected<http_reply> s3_location::ask(const s3_client::request& request, const char* verb,
                                           const std::string& object, std::string& response) {
  auto reply = client_.ask(request, response);
  if (!reply) return failure(verb, object, reply.error());
  return reply;
}

caf::expected<void> s3_location::list_if(const std::string& folder, const entry_filter& is_wanted,
                                         const object_visitor& visit) {
  const auto prefix = prefix_ + folder + (folder.empty() ? "" : "/");
  const auto malformed = [&](const char* why) {
    return failure("list", folder, make_error(errc::io_error, why));
  };
  std::set<std::string> tokens;
  for (std::string token, text;;) {
    // The query is signed as it is written, so the parameters are in alphabetical order.
    const auto query = "/?"
                       + (token.empty() ? "" : "continuation-token=" + query_escaped(token) + "&")
                       + "list-type=2&max-keys=1000&prefix=" + query_escaped(prefix);
    if (auto asked = ask({"GET", query, {}, page_bytes_max}, "list", folder, text); !asked)
      return asked.error();
    const auto page = parse_xml(text);
    if (page.name != "ListBucketResult")
      return malformed("the response is not an S3 listing; check --endpoint");
    for (const auto& entry : page.children) {
      const auto& key = entry.child("Key").text;
      if (entry.name != "Contents" || !key.starts_with(prefix)) continue;
      const auto& size = entry.child("Size").text;
      std::int64_t bytes = -1;
      std::from_chars(size.data(), size.data() + size.size(), bytes);
      const auto object = key.substr(prefix_.size());
      const auto wanted = is_wanted(object, entry);
      if (!wanted) return wanted.error();
      if (*wanted) visit(object, bytes);
    }
    if (page.child("IsTruncated").text != "true") return caf::unit;
    token = page.child("NextContinuationToken").text;
    if (token.empty() || !tokens.insert(token).second)
      return malformed("the server does not say where its listing continues");
  }
}

caf::expected<void> s3_location::list(const std::string& folder, const object_visitor& visit) {
  return list_if(
    folder, [](const auto&, const auto&) { return true; }, visit);
}

caf::expected<void> s3_location::list_readable(const std::string& folder,
                                               const object_visitor& visit) {
  const auto is_wanted = [this](const std::string& object, const xml_element& entry) {
    return is_readable(object, entry.child("StorageClass").text);
  };
  return list_if(folder, is_wanted, visit);
}

/// AWS has GLACIER and DEEP_ARCHIVE, and OSS has Archive and ColdArchive.
caf::expected<bool> s3_location::is_readable(const std::string& object, std::string storage_class) {
  std::ranges::transform(storage_class, storage_class.begin(),
                         [](unsigned char c) { return std::toupper(c); });
  if (storage_class == "GLACIER" || storage_class.ends_with("ARCHIVE")) return false;
  if (storage_class != "INTELLIGENT_TIERING" || found_readable_.contains(object)) return true;
  std::string none;
  const auto reply = ask({"HEAD", "/" + prefix_ + object}, "inspect", object, none);
  if (!reply) return reply.error();
  if (reply->status == 404 || !reply->header("x-amz-archive-status").empty()) return false;
  found_readable_.insert(object);
  return true;
}

caf::expected<void> s3_location::put(const std::string& object, std::string_view bytes) {
  std::string response;
  const auto asked = ask({"PUT", "/" + prefix_ + object, bytes}, "write", object, response);
  if (!asked) return asked.error();
  return caf::unit;
}

caf::expected<bool> s3_location::get(const std::string& object, std::int64_t bytes_max,
                                     std::string& out) {
  const auto reply = ask({"GET", "/" + prefix_ + object, {}, static_cast<std::size_t>(bytes_max)},
                         "read", object, out);
  if (!reply) return reply.error();
  return reply->status != 404;
}

caf::expected<bool> s3_location::get_range(const std::string& object, std::size_t at,
                                           std::size_t bytes, std::string& out) {
  assert(bytes > 0);
  out.reserve(bytes);
  const auto reply = ask({"GET", "/" + prefix_ + object, {}, bytes, at}, "read", object, out);
  if (!reply) return reply.error();
  if (reply->status == 404) return false;
  // With the status 200, the server has ignored the range.
  if (out.size() == bytes && (reply->status == 206 || at == 0)) return true;
  // The range is cut off at the end of the object, whose size follows the slash.
  const auto range = reply->header("content-range");
  if (range.ends_with("/" + std::to_string(at + out.size())) && out.size() < bytes)
    return failure("read", object, make_error(errc::store_corrupt, "it is truncated"));
  return failure("read", object,
                 make_error(errc::io_error, "the response is not the requested range"));
}

caf::expected<void> s3_location::remove(const std::string& object) {
  std::string response;
  const auto asked = ask({"DELETE", "/" + prefix_ + object}, "remove", object, response);
  if (!asked) return asked.error();
  if (asked->header("x-amz-delete-marker") == "true" && !has_seen_versions_.exchange(true))
    log::warn("bucket-keeps-versions", name_,
              " is in a bucket with versioning, which keeps deleted objects; give it a lifecycle "
              "rule that expires noncurrent versions and delete markers");
  return caf::unit;
}

} // namespace cafmq::backup
