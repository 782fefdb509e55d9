#include "runtime/tier/s3_backend.hpp"

#include <atomic>
#include <map>
#include <thread>

#include "runtime/backup/curl_transport.hpp"
#include "runtime/backup/s3_location.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

using shared_flag = std::shared_ptr<std::atomic<bool>>;

class s3_backend : public tier_backend {
public:
  s3_backend(const backup::s3_settings& settings, backup::s3_ports ports, shared_flag is_cancelled)
      : location_(settings, std::move(ports)), is_cancelled_(std::move(is_cancelled)) {}

  caf::expected<void> put(const std::string& name, std::string_view contents) override {
    return location_.put(name, contents);
  }

  caf::expected<bool> get(const std::string& name, std::int64_t at, std::int64_t bytes,
                          std::string& out) override {
    auto found =
      location_.get_range(name, static_cast<std::size_t>(at), static_cast<std::size_t>(bytes), out);
    if (!found) return make_error(errc::io_error, sentence(found.error()));
    return found;
  }

  caf::expected<listing> list(const std::string& folder) override {
    listing found;
    const auto add = [&](const std::string& name, std::int64_t bytes) {
      found.push_back({name, bytes});
    };
    if (const auto done = location_.list(folder, add); !done) return done.error();
    return found;
  }

  caf::expected<void> remove(const std::string& name) override { return location_.remove(name); }
  void cancel() override { *is_cancelled_ = true; }

private:
  backup::s3_location location_;
  shared_flag is_cancelled_;
};

/// Returns what precedes the first `separator`, and leaves what follows it.
std::string_view take_until(std::string_view& text, char separator) {
  const auto first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

} // namespace

caf::expected<backup::s3_settings> resolve_s3_tier(std::string_view url, const std::string& folder,
                                                   const backup::environment& variable) {
  backup::s3_options options;
  const std::map<std::string_view, std::string*> known{
    {"endpoint", &options.endpoint},
    {"region", &options.region},
    {"addressing", &options.addressing},
    {"credentials", &options.credentials_file},
    {"credentials-from", &options.credentials_from}};
  auto place = take_until(url, '?');
  if (place.ends_with('/') && place != backup::s3_scheme) place.remove_suffix(1);
  while (!url.empty()) {
    auto value = take_until(url, '&');
    const auto option = known.find(take_until(value, '='));
    if (option == known.end() || value.empty())
      return make_error(errc::config_invalid,
                        "its options are endpoint, region, addressing, credentials and "
                        "credentials-from, each as NAME=VALUE");
    *option->second = value;
  }
  auto settings = backup::resolve_s3(std::string{place} + "/" + folder, options, variable);
  if (settings) settings->attempts_max = 2; // the broker repeats what has failed
  return settings;
}

caf::expected<std::shared_ptr<tier_backend>> make_s3_backend(const backup::s3_settings& settings) {
  const auto is_cancelled = std::make_shared<std::atomic<bool>>(false);
  auto send = backup::make_curl_transport(settings.ca_bundle, [=] { return is_cancelled->load(); });
  if (!send) return send.error();
  const auto pause = [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); };
  return std::shared_ptr<tier_backend>{std::make_shared<s3_backend>(
    settings, backup::s3_ports{std::move(*send), pause, system_wall_clock()}, is_cancelled)};
}

} // namespace cafmq
