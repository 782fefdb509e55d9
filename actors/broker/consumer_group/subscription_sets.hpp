#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/ids.hpp"
#include "messages/subscription.hpp"

namespace cafmq {

struct member_selection;
struct message_filter;
class topic_selection;

/// Who of a group subscribes to what, as during a deploy that changes the subscriptions.
///
/// A group never passes a message that one of its members selects. That includes members that may
/// only be reconnecting: *awaited* ones, whose connection has ended without a leave, and those
/// whose subscriptions are *inherited* from the group's previous master.
class subscription_sets {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What `client` subscribes to now. True: that is new for it.
  bool set(const client_id& client, const std::vector<subscription>& wanted,
           message_model model = message_model::clustering);
  /// True: no member has its subscriptions any more.
  bool remove(const client_id& client);
  /// The subscriptions of this member outlast its removal, until that time or its next `set`.
  /// No memory budget counts them then, so large ones are kept as `*`, and too many are not kept.
  void await(const client_id& client, time_point until);
  /// `differed`: they are the `selections` of that time. Otherwise all members had them, and `*`
  /// also stands for an expression that `filters_after` does not keep.
  void inherit(const std::vector<subscription>& former, bool differed, time_point until);
  void expire(time_point now);

  /// False for a broadcasting group, whose members have their own offsets.
  bool differ() const { return differ_; }
  /// How many different ones count: at least 2 while they differ, and else 1.
  std::size_t size() const;
  /// Whether the answers of `is_covered`, `selection_for` or `selections` may have changed since
  /// the last call. Never while all members subscribe alike.
  bool take_change() { return std::exchange(has_changed_, false); }
  /// For the next master, in a bounded form that selects no less. Empty unless they differ.
  std::vector<subscription> selections() const;

  /// What `client` subscribes to, for people: "bills, orders (paid || shipped)".
  std::string of(const client_id& client) const;
  /// The subscriptions of all present members, if they are equal and there is a member.
  const std::vector<subscription>* common() const;
  bool is_subscribed(const topic_name& topic) const;

  // -- who gets what. Every member subscribes to `retries`, the group's retry topic. --------------

  bool subscribes(const client_id& client, const topic_name& topic) const;
  bool are_alike(const client_id& one, const client_id& other) const;
  /// Another present member selects all that it does, and more.
  bool is_covered(const client_id& client) const;
  /// For a message of `retries`, the subscription to the topic from which it came counts.
  bool selects(const client_id& client, const topic_name& topic, std::string_view properties) const;
  /// For a request with this filter. Null: the filter selects all that any member does.
  std::shared_ptr<const member_selection> selection_for(const client_id& client,
                                                        const topic_name& topic,
                                                        const message_filter& filter) const;

  subscription_sets() = default;
  explicit subscription_sets(topic_name retries) : retries_(std::move(retries)) {}

private:
  using selection = std::shared_ptr<const topic_selection>;
  using by_topic = std::map<topic_name, selection>;

  struct one_set {
    std::shared_ptr<const by_topic> topics;
    std::vector<subscription> newest{}; ///< of the last heartbeat, while it has members
    std::size_t members = 0;
    std::size_t expression_bytes = 0; ///< in `topics`
    std::optional<time_point> awaited_until{};
    client_id awaited{}; ///< empty if there are several
    bool is_covered = false;
    bool is_widened = false; ///< it has no members, and `topics` select all
  };
  /// The distinct selections of all sets in one topic.
  struct topic_entry {
    /// Each key points into the selection of its entry.
    std::map<std::pair<expression_type, std::string_view>, std::pair<selection, std::size_t>>
      counts;
    std::size_t present_sets = 0;
    /// What any of them selects. Requests share it, so that a change shows in its address.
    mutable std::shared_ptr<const member_selection> any{};
  };
  using set_map = std::map<std::string, one_set>; ///< by a digest of the text of `of`

  const one_set* find(const client_id& client) const;
  void count(const selection& one, bool is_added);
  void replace_topics(one_set& set, const std::map<topic_name, subscription>& topics);
  void limit_awaited(one_set& set);
  void count_present(const one_set& set, bool is_added);
  set_map::iterator drop_if_unused(set_map::iterator set);
  void forget_unstored(const std::vector<subscription>& wanted);
  void refresh();
  std::shared_ptr<const member_selection> any_in(const topic_entry& topic) const;
  std::shared_ptr<const member_selection> retry_selection(const client_id& client) const;

  topic_name retries_;
  set_map sets_;
  std::map<client_id, std::string> clients_;
  std::map<client_id, std::string> awaited_; ///< those that are named in their sets
  std::map<topic_name, topic_entry> topics_;
  std::vector<selection> inherited_;
  time_point inherited_until_{};
  bool has_inherited_difference_ = false;
  std::size_t present_sets_ = 0;
  bool is_broadcasting_ = false;
  bool differ_ = false;
  bool has_changed_ = false;
};

} // namespace cafmq
