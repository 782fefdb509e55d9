#pragma once

#include <functional>
#include <set>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "actors/broker/dispatch/topic_journal.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/codec/metadata_json.hpp"

namespace cafmq::front_door {

std::shared_ptr<topic_desk> make_topic_desk(topic_journal topics);

caf::result<topic_changed> change_topic(pointer self, const update_topic& request);
caf::result<topic_deleted> remove_topic(pointer self, const delete_topic& request);
/// Those that a former master has begun, or that had to wait for replicas or the disk.
void resume_deletions(pointer self);

/// Null where there is no such topic, or its deletion is under way.
const topic_config* open_topic(const state& broker, const topic_name& topic);
/// Is this an offset in a topic that is open here, and not in an earlier one of its name?
bool is_in_open_topic(const state& broker, const queue_position& position);
/// All that is on disk.
const topic_table& topics_of(const state& broker);
/// Those that are being deleted.
std::set<topic_name> closed_topics(const state& broker);
/// Null: there is none.
const topic_config* first_static_topic(const state& broker);

/// Makes a topic that somebody sends to, and calls `done` once it is on disk or refused. An error,
/// and no call, where it may not be made: topic_not_exist, system_busy.
caf::error create_by_sending(pointer self, const topic_name& topic,
                             std::function<void(const caf::expected<topic_config>&)> done);

/// For a new store: the topics of its cluster, as a name server knows them. `is_last`: after this
/// it has them all.
void adopt_topics(pointer self, const std::vector<topic_config>& topics, bool is_last);

/// The broker leads no more: changes that wait are answered with `why`, and never carried out.
void abandon_topic_changes(pointer self, const caf::error& why);
/// A slave: these are the master's topics, on disk here.
void learn_topics(pointer self, topics_document topics);
void learn_topics(pointer self, const topic_changes& changes);
/// The log may have messages of topics whose creation was not copied any more: they are made.
void make_stored_topics(pointer self);
/// Makes the topic of a group's failed messages; `done` gets it, or the reason why not, once that
/// is on disk. Error: system_busy, and `done` is not called.
caf::error make_topic_of_group(pointer self, const topic_name& topic, std::int32_t queues,
                               std::function<void(const caf::expected<topic_config>&)> done);

/// Makes a topic whose messages were found, with this many queues.
void make_found_topic(pointer self, const topic_name& topic, std::int32_t queues);

void save_topics_when_due(pointer self);
/// Requests that wait for a change are answered with `why`.
void end_topic_changes(pointer self, const caf::error& why);

/// The settings have changed; `then` is called when the system topics follow them.
void reconfigure_topics(pointer self, const std::function<void()>& then);

void save_layout(pointer self, set_layout change,
                 const std::function<void(const caf::error&)>& done);

} // namespace cafmq::front_door
