#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace cafmq::gateway {

/// Whether a request may be sent again after an attempt with an unknown outcome.
enum class repetition : std::uint8_t {
  never, ///< administration
  harmless,
  deduplicated, ///< a send
};

/// How an attempt has ended without a result for the client.
enum class attempt_end : std::uint8_t {
  not_served, ///< the replica has not carried it out, and a master may
  unknown,    ///< the broker, or the connection to it, has failed
};

/// Before a proxy tries a broker again. A new route ends the pause early.
constexpr std::chrono::milliseconds retry_pause(std::int64_t failures) {
  return std::chrono::milliseconds{10} * std::min<std::int64_t>(failures, 10);
}

/// The open requests of one connection to a proxy, for gRPC and remoting alike. A request is held
/// for a broker name until its proxy can send it there, and again after an attempt that may be
/// repeated. It ends once: with a response, or at its deadline. All lists are oldest first, so
/// repeated requests keep their order.
///
/// `Request` is what the proxy needs to send it and to respond. The proxy limits their number.
template <class Request>
class request_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using request_id = std::uint64_t;
  using id_list = std::vector<request_id>;

  request_id add(Request request, time_point deadline, repetition repeats) {
    entries_.emplace_hint(entries_.end(), ++last_id_, entry{std::move(request), deadline, repeats});
    expiry_due_ = std::min(expiry_due_, deadline);
    return last_id_;
  }

  /// Ends a request if it is open, and returns how many have ended.
  std::size_t erase(request_id id) {
    release(id);
    return entries_.erase(id);
  }
  /// Ends a request. From here on, an id must be that of an open one, except for `find`.
  Request take(request_id id) {
    release(id);
    return std::move(entries_.extract(id).mapped().request);
  }

  /// Null: it has ended.
  Request* find(request_id id) {
    const auto found = entries_.find(id);
    return found == entries_.end() ? nullptr : &found->second.request;
  }
  Request& at(request_id id) { return entries_.at(id).request; }
  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  id_list ids() const { return keys_of(entries_); }

  // -- holding ------------------------------------------------------------------------------------

  /// A request can be held for several brokers. `due_retries` lists it from `retry_at` on.
  void hold(request_id id, const std::string& broker, time_point retry_at = time_point::max()) {
    held_[broker].insert_or_assign(id, retry_at);
    retry_due_ = std::min(retry_due_, retry_at);
  }
  bool holds_any(const std::string& broker) const { return held_.contains(broker); }
  bool holds(request_id id, const std::string& broker) const {
    return holds_any(broker) && held_.at(broker).contains(id);
  }

  /// It is held for no broker any more.
  void release(request_id id) {
    for (auto next = held_.begin(); next != held_.end();) {
      next->second.erase(id);
      next = next->second.empty() ? held_.erase(next) : std::next(next);
    }
  }
  id_list release_all(const std::string& broker) {
    const auto all = held_.extract(broker);
    return all.empty() ? id_list{} : keys_of(all.mapped());
  }

  // -- repeating ----------------------------------------------------------------------------------

  /// Holds the request again. False: it must not be repeated, and is not held.
  bool repeat(request_id id, const std::string& broker, attempt_end how,
              time_point retry_at = time_point::max()) {
    if (how == attempt_end::unknown) {
      note_unknown_outcome(id);
      if (entries_.at(id).repeats == repetition::never) return false;
    }
    hold(id, broker, retry_at);
    return true;
  }
  void note_unknown_outcome(request_id id) { entries_.at(id).may_be_done = true; }
  /// An attempt may have been carried out. No later refusal changes that.
  bool may_be_done(request_id id) const { return entries_.at(id).may_be_done; }
  /// It may be done, and that matters: it must stay on its queue, and an error must say so.
  bool is_in_doubt(request_id id) const {
    const auto& one = entries_.at(id);
    return one.may_be_done && one.repeats != repetition::harmless;
  }

  // -- time ---------------------------------------------------------------------------------------

  time_point deadline(request_id id) const { return entries_.at(id).deadline; }
  void set_deadline(request_id id, time_point when) {
    entries_.at(id).deadline = when;
    expiry_due_ = std::min(expiry_due_, when);
  }

  /// The caller must end these.
  id_list overdue(time_point now) {
    id_list result;
    if (now < expiry_due_) return result;
    expiry_due_ = time_point::max();
    for (const auto& [id, one] : entries_)
      if (one.deadline <= now)
        result.push_back(id);
      else
        expiry_due_ = std::min(expiry_due_, one.deadline);
    return result;
  }

  /// The caller must release these, or hold them again.
  id_list due_retries(time_point now) {
    id_list result;
    if (now < retry_due_) return result;
    retry_due_ = time_point::max();
    for (const auto& broker : held_)
      for (const auto& [id, retry_at] : broker.second)
        if (retry_at <= now)
          result.push_back(id);
        else
          retry_due_ = std::min(retry_due_, retry_at);
    std::ranges::sort(result);
    return result;
  }

  /// Before then, both lists are empty.
  time_point due() const { return std::min(expiry_due_, retry_due_); }

private:
  struct entry {
    Request request;
    time_point deadline;
    repetition repeats;
    bool may_be_done = false;
  };

  template <class Map>
  static id_list keys_of(const Map& some) {
    id_list result;
    result.reserve(some.size());
    for (const auto& one : some)
      result.push_back(one.first);
    return result;
  }

  std::map<request_id, entry> entries_;
  std::map<std::string, std::map<request_id, time_point>> held_; ///< by broker name; none is empty
  request_id last_id_ = 0;
  time_point expiry_due_ = time_point::max();
  time_point retry_due_ = time_point::max();
};

} // namespace cafmq::gateway
