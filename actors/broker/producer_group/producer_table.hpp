#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/producer_group/producer_group_settings.hpp"
#include "actors/broker/producer_group/sender_match.hpp"
#include "messages/groups.hpp"
#include "messages/transaction_checks.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

/// The producers of one group that live: who joined and repeats it in time. Of two processes with
/// one client id the last to join counts, as in a consumer group.
class producer_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using process = std::uint64_t; ///< a ticket of the shell for whoever sends

  explicit producer_table(const producer_group_settings& settings = {})
      : members_max_(settings.members_max), timeout_(settings.member_timeout) {}

  struct joined {
    std::optional<process> replaced; ///< who had this client id until now
  };
  /// Adds a member or renews it. Errors: already_member for one that was replaced, system_busy when
  /// the group is full; nothing changed then. Without `may_decide` it may decide all topics.
  caf::expected<joined> join(const join_producer_group& request, process sender, time_point now,
                             topic_permission may_decide = {});

  /// Does nothing for a client that another process has taken over.
  void leave(const client_id& client, process sender);
  /// All clients of a process go with it.
  void end(process sender);
  /// Removes and returns those unheard for longer than `channel_expired_timeout`.
  std::vector<client_id> expire(time_point now);

  /// The member that is closest to the sender. Equally close ones take turns from check to check,
  /// beginning on the sender's host.
  transactions_checked choose_checker(const find_producer& transaction, time_point now) const;

  std::optional<process> process_of(const client_id& client) const;

  /// Has it joined as anybody, and not left?
  bool knows(process sender) const { return clients_.contains(sender); }
  std::size_t size() const { return members_.size(); }
  std::vector<client_id> clients() const;

private:
  struct member {
    process sender = 0;
    time_point heard{};
    bool has_answers = false;
    bool is_replayed = false; ///< its client has sent nothing since a proxy joined for it
    topic_permission may_decide;
    producer_identity identity;
    time_point since{};
    std::int64_t departures_before = 0; ///< `departures_` at that time

    bool can_answer(const topic_name& topic) const {
      return has_answers && (!may_decide || may_decide(topic));
    }
  };

  std::size_t members_max_;
  std::chrono::milliseconds timeout_;
  std::map<client_id, member> members_;
  std::int64_t departures_ = 0; ///< of members
  /// As whom each process has joined; also those ids that another one has taken over since.
  std::map<process, std::set<client_id>> clients_;
};

} // namespace cafmq
