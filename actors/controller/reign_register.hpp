#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "messages/admin/controller_set.hpp"
#include "messages/controlling.hpp"
#include "messages/replica_state.hpp"

namespace cafmq {

/// Far above any real epoch, and low enough to count on from.
inline constexpr std::int64_t master_epoch_max = std::int64_t{1} << 62;

/// What the controllers have agreed on about one broker name.
struct registered_reign {
  cafmq::reign reign;
  std::vector<std::string> copy_ids; ///< of those in sync, in the same order
  std::string master_life;           ///< of the process that became the master
  bool waits_for_copies = false; ///< a write quorum of those in sync has each acknowledged record
  /// Members that were in sync before: they may have what all that are now have lost. Kept by the
  /// register.
  std::vector<std::int64_t> former_members{};
  std::int32_t quorum = 0; ///< as in `replica_set`
  bool is_forced = false;  ///< by an operator, so replicas may discard what its master lacks
  /// An operator has chosen this master, so balancing leaves it. Its later reigns inherit that.
  bool is_pinned = false;
  /// The last epoch whose election was doubtful (`election::outcome`); 0: none was.
  std::int64_t doubtful_epoch = 0;

  bool operator==(const registered_reign&) const = default;
};
CAFMQ_WIRE(registered_reign)

/// The replicas of a broker name, running or not, and which log they replicate. As a command it
/// replaces the earlier record, and changes no epoch or revision.
struct replica_record {
  broker_name broker;
  std::string log_id{};                            ///< empty: not known
  std::map<std::int64_t, std::string> addresses{}; ///< by id
  std::map<std::int64_t, log_tip> stable{}; ///< by id: as each has reported a little while ago

  bool operator==(const replica_record&) const = default;
};
CAFMQ_WIRE(replica_record)

// The commands. Each says on what it counts: when that has changed meanwhile, it changes nothing.

/// `next` begins when the reign before has this epoch and revision still.
struct begin_reign {
  std::int64_t former_epoch = 0;
  std::int64_t former_revision = 0;
  registered_reign next;

  bool operator==(const begin_reign&) const = default;
};
CAFMQ_WIRE(begin_reign)

/// Sets `is_pinned`, if the reign still has this epoch.
struct pin_master {
  broker_name broker;
  std::int64_t epoch = 0;
};
CAFMQ_WIRE(pin_master)

using reign_command =
  std::variant<begin_reign, change_in_sync, forget_reign, replica_record, pin_master>;

/// A snapshot of the register.
struct register_image {
  std::map<broker_name, registered_reign> masters;
  std::map<broker_name, replica_record> replicas;
};
CAFMQ_WIRE(register_image)

std::string write_command(const reign_command& command);

/// The table that all controllers have alike: who is the master of each broker name, and who could
/// follow it.
class reign_register {
public:
  /// Carries out a command of `write_command`, the same way on every controller. The result is read
  /// with `was_done`.
  std::string apply(std::string_view command);
  static bool was_done(std::string_view result) { return result == "done"; }

  /// Null: there was no reign yet.
  const registered_reign* find(const broker_name& broker) const;
  replica_record replicas_of(const broker_name& broker) const;
  const std::map<broker_name, registered_reign>& all() const { return reigns_; }

  std::string image() const;
  /// False: `image` is none; nothing has changed.
  bool restore(std::string_view image);

private:
  bool carry_out(begin_reign command);
  bool carry_out(change_in_sync command);
  bool carry_out(const forget_reign& command);
  bool carry_out(const replica_record& command);
  bool carry_out(const pin_master& command);

  std::map<broker_name, registered_reign> reigns_;
  std::map<broker_name, replica_record> replicas_; ///< only of names in `reigns_`
};

} // namespace cafmq
