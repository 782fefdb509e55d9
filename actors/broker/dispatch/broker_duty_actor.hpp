#pragma once

#include <functional>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq::front_door {

std::shared_ptr<duty_desk> make_duty_desk();
/// Makes the duty keeper; without one the broker leads from the start.
void begin_duty(pointer self);
void end_duty(pointer self, const caf::error& why);
/// What has waited long enough.
void tend_duty(pointer self);

broker_duty duty_of(const state& broker);
/// The broker id under which it registers: 0 for the master.
std::int64_t registered_id(const state& broker);
/// Of the master that this broker is, or follows; 0: unknown.
std::int64_t epoch_of(const state& broker);
/// Has it a keeper, and may become something else?
bool has_keeper(const state& broker);
/// Error: is_slave, where the broker does not do this now.
caf::error check_duty(const state& broker, service wanted);
/// Error: is_slave, just after a master has found its lease expired, because one that was frozen is
/// about to hear of its successor. Later, consumers go on, as the controllers may be down.
caf::error check_lease(pointer self);

caf::result<duty_changed> take_duty(pointer self, const change_duty& wanted);
caf::result<metadata_taken> take_copy(pointer self, const take_metadata& request);
caf::result<metadata_taken> take_copy(pointer self, const follow_metadata_log& request);
void learn(pointer self, metadata_learned learned);
/// As in `register_broker`.
bool is_forced_master(const state& broker);
/// For the slaves of a master without controllers.
election_description own_election(const state& broker, const describe_election& query);

// Between the members of a broker name and the keeper.

caf::result<acting_ended> pass_to_keeper(pointer self, const end_acting& request);
caf::result<groups_returned> pass_to_keeper(pointer self, const return_groups& request);
caf::result<site_replica> pass_to_keeper(pointer self, const move_site& order);
caf::result<reign> pass_to_keeper(pointer self, const force_master& request);
/// A name server says where the master of this name is; empty: nowhere.
void tell_keeper(pointer self, const std::string& master);
void ask_keeper(pointer self, std::function<void(replication_status)> then);
/// Is this the keeper?
bool is_keeper(const state& broker, const caf::actor_addr& who);

} // namespace cafmq::front_door
