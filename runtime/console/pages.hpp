#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "runtime/console/cluster_watch.hpp"

namespace cafmq::web {

/// What HTTP answers.
namespace status {
inline constexpr int not_modified = 304, bad_request = 400, unauthorized = 401, forbidden = 403,
                     not_found = 404, refused = 409, failed = 500, unavailable = 503;
} // namespace status

/// Why a page cannot be shown, or a change cannot be made: a sentence for people.
class page_refused : public std::runtime_error {
public:
  page_refused(int why, const std::string& sentence) : std::runtime_error(sentence), code(why) {}
  const int code; ///< of `status`
};

/// What a browser asks for.
struct page_request {
  std::map<std::string, std::string> fields; ///< of the address
  std::string body;
  std::string who;         ///< asks: "anna at 10.0.0.7"
  bool may_change = false; ///< that is an operator
  std::function<bool(const received_message&)> may_read = [](const auto&) { return true; };
  bool may_administer = false; ///< it may change settings, brokers and users

  /// Throws page_refused when the field is missing.
  const std::string& field(const std::string& name) const;
  std::string field_or(const std::string& name, const std::string& otherwise) const;
  /// The words between commas, semicolons and blanks.
  std::vector<std::string> list(const std::string& name) const;
  /// Throws page_refused when it is no number.
  std::int64_t number_or(const std::string& name, std::int64_t otherwise) const;
};

/// What pages are made of.
struct page_ground {
  cluster_watch& watch;
  const client_config& client; ///< how changes reach the cluster
  const settings& own;         ///< of the node that serves them, at its start
  /// As they are in effect in that node's broker; empty: it does not respond.
  std::function<broker_settings()> own_broker{};
};

/// JSON of one kind for the pages. Throws page_refused.
struct page {
  const char* path; ///< behind /api/
  std::string (*answer)(page_ground&, const page_request&);
};

/// Of a body, for lists, which must not weigh hundreds of megabytes; empty when it is no text.
std::string beginning_of(const received_message& message);

/// Throws page_refused if the field is not a time.
wall_time_ms time_in(const page_request& request, const std::string& name, wall_time_ms otherwise);

/// Masters that do not answer, as JSON with a sentence each: a page lacks what they have.
std::string json_of(const std::vector<unreachable_broker>& brokers);
/// Those of the last look at the cluster.
std::string unreachable_masters(page_ground& ground);

/// For viewers; asked for with GET.
std::vector<page> cluster_pages();
std::vector<page> message_pages();
/// What waits: for its time, or for the end of its transaction.
std::vector<page> waiting_pages();
/// Each changes something, for operators; asked for with POST, and a JSON object as the body.
std::vector<page> changes();

/// Tells a wrong request and a missing permission from an outage.
int status_of(errc code);

/// The value, or its failure as page_refused.
template <class T>
T value_of(result<T> outcome) {
  if (outcome) return *std::move(outcome);
  throw page_refused(status_of(outcome.code()), outcome.message());
}

} // namespace cafmq::web
