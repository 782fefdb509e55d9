#include "actors/broker/consumer_group/subscription_sets.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <tuple>

#include "actors/rules/group_rules.hpp"
#include "actors/rules/member_selection.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/properties.hpp"
#include "messages/names.hpp"
#include "messages/remoting/name_server_bodies.hpp"

namespace cafmq {

namespace {

/// Sets are compared in pairs. With more than these, no member counts as covered.
constexpr std::size_t compared_sets_max = 16;
/// With more sets than these, no further member is awaited.
constexpr std::size_t awaited_sets_max = 1'024;
/// Of all sets that have only awaited members.
constexpr std::size_t awaited_topics_max = 20'000, awaited_expression_bytes_max = 128 * 1'024;

bool selects_all(const subscription& canonical_form) {
  return canonical_form.type == expression_type::tag && canonical_form.expression == "*";
}

/// Without retry topics, which not all clients list.
std::map<topic_name, subscription> canonical_topics(const std::vector<subscription>& wanted) {
  std::map<topic_name, subscription> topics;
  for (const auto& one : wanted)
    if (!is_retry_topic(one.topic)) topics.insert_or_assign(one.topic, canonical(one));
  return topics;
}

const subscription& source_of(const subscription& canonical_form) { return canonical_form; }
const subscription& source_of(const std::shared_ptr<const topic_selection>& parsed) {
  return parsed->source();
}

template <class Topics>
std::string text_of(const Topics& topics) {
  std::string text;
  for (const auto& [topic, entry] : topics) {
    text.append(text.empty() ? "" : ", ").append(topic.value);
    if (const auto& one = source_of(entry); !selects_all(one))
      text.append(" (").append(one.expression).append(")");
  }
  return text.empty() ? "nothing" : text;
}

topic_name origin_of(std::string_view properties) {
  return {std::string{find_property(properties, property::retry_topic)}};
}

template <class Topics>
bool accepts_in(const Topics& topics, const topic_name& topic, std::string_view properties) {
  const auto own = topics.find(topic);
  return own != topics.end() && own->second->accepts(properties);
}

template <class Topics>
bool covers_all(const Topics& wider, const Topics& narrower) {
  return std::ranges::all_of(narrower, [&](const auto& one) {
    const auto own = wider.find(one.first);
    return own != wider.end() && own->second->covers(*one.second);
  });
}

} // namespace

// -- changes --------------------------------------------------------------------------------------

bool subscription_sets::set(const client_id& client, const std::vector<subscription>& wanted,
                            message_model model) {
  const auto topics = canonical_topics(wanted);
  const auto key = sha256_hex(text_of(topics));
  const bool broadcasts = model == message_model::broadcasting;
  const bool is_other_model = std::exchange(is_broadcasting_, broadcasts) != broadcasts;
  if (const auto known = clients_.find(client); known != clients_.end() && known->second == key) {
    sets_.at(key).newest = wanted;
    if (is_other_model) refresh();
    return false;
  }
  has_changed_ |= differ_ && clients_.contains(client);
  const auto sets_before = std::pair{sets_.size(), present_sets_};
  bool has_dropped = remove(client);
  if (const auto former = awaited_.extract(client)) {
    const auto its = sets_.find(former.mapped());
    its->second.awaited_until.reset();
    has_dropped |= its->first != key;
    if (its->first != key) drop_if_unused(its);
  }
  auto& own = sets_[key];
  if (!own.topics || std::exchange(own.is_widened, false)) {
    replace_topics(own, topics);
    forget_unstored(wanted);
  }
  own.newest = wanted;
  if (own.members++ == 0) count_present(own, true);
  clients_.emplace(client, key);
  if (has_dropped || is_other_model || sets_before != std::pair{sets_.size(), present_sets_})
    refresh();
  return true;
}

bool subscription_sets::remove(const client_id& client) {
  const auto known = clients_.extract(client);
  if (!known) return false;
  const auto its = sets_.find(known.mapped());
  if (--its->second.members > 0) return false;
  count_present(its->second, false);
  its->second.newest = std::vector<subscription>{};
  if (its->second.awaited_until) limit_awaited(its->second);
  drop_if_unused(its);
  refresh();
  return true;
}

void subscription_sets::await(const client_id& client, time_point until) {
  const auto known = clients_.find(client);
  if (known == clients_.end() || is_broadcasting_ || sets_.size() > awaited_sets_max) return;
  auto& its = sets_.at(known->second);
  if (its.awaited_until) {
    awaited_.erase(std::exchange(its.awaited, {}));
  } else {
    its.awaited = client;
    awaited_.emplace(client, known->second);
  }
  its.awaited_until = std::max(its.awaited_until.value_or(until), until);
}

void subscription_sets::inherit(const std::vector<subscription>& former, bool differed,
                                time_point until) {
  std::set<std::tuple<topic_name, expression_type, std::string_view>> known;
  std::set<topic_name> topics;
  std::size_t bytes = 0;
  for (const auto& one : inherited_) {
    const auto& source = one->source();
    known.emplace(source.topic, source.type, source.expression);
    topics.insert(source.topic);
    bytes += source.expression.size();
  }
  // Each heartbeat of a paused group's consumer comes here. Beyond the limit, `*` stands for it.
  const auto selects_all_in = [&](const topic_name& topic) {
    return known.contains({topic, expression_type::tag, "*"});
  };
  for (const auto& one : former) {
    if (known.contains({one.topic, one.type, one.expression})) continue;
    const bool is_wide =
      !differed && (bytes += one.expression.size()) > awaited_expression_bytes_max;
    if (!differed
        && (inherited_.size() >= awaited_topics_max || (is_wide && selects_all_in(one.topic))))
      continue;
    has_inherited_difference_ |= topics.contains(one.topic);
    count(inherited_.emplace_back(
            std::make_shared<const topic_selection>(is_wide ? subscription{one.topic} : one)),
          true);
  }
  inherited_until_ = until;
  has_inherited_difference_ |= differed;
  refresh();
}

void subscription_sets::expire(time_point now) {
  const auto before = std::pair{sets_.size(), inherited_.size()};
  if (inherited_until_ <= now)
    for (const auto& one : std::exchange(inherited_, {}))
      count(one, false);
  for (auto i = sets_.begin(); i != sets_.end(); i = drop_if_unused(i))
    if (auto& one = i->second; one.awaited_until && *one.awaited_until <= now) {
      one.awaited_until.reset();
      if (const auto named = awaited_.find(std::exchange(one.awaited, {}));
          named != awaited_.end() && named->second == i->first)
        awaited_.erase(named);
    }
  if (before != std::pair{sets_.size(), inherited_.size()}) refresh();
}

void subscription_sets::count(const selection& one, bool is_added) {
  const auto& source = one->source();
  auto& topic = topics_[source.topic];
  const auto [entry, is_new] = topic.counts.try_emplace({source.type, source.expression}, one, 0);
  auto& users = entry->second.second;
  users = is_added ? users + 1 : users - 1;
  if (is_new || users == 0) topic.any = nullptr;
  if (users == 0) topic.counts.erase(entry);
  if (topic.counts.empty()) topics_.erase(source.topic);
}

void subscription_sets::replace_topics(one_set& set,
                                       const std::map<topic_name, subscription>& topics) {
  by_topic parsed;
  set.expression_bytes = 0;
  for (const auto& [topic, one] : topics) {
    count(parsed[topic] = std::make_shared<const topic_selection>(one), true);
    if (!selects_all(one)) set.expression_bytes += one.expression.size();
  }
  if (const auto former =
        std::exchange(set.topics, std::make_shared<const by_topic>(std::move(parsed))))
    for (const auto& [topic, one] : *former)
      count(one, false);
}

/// For a set that has just lost its last member.
void subscription_sets::limit_awaited(one_set& set) {
  std::size_t topics = 0, bytes = 0;
  for (const auto& [key, one] : sets_)
    if (one.members == 0) {
      topics += one.topics->size();
      bytes += one.expression_bytes;
    }
  if (topics > awaited_topics_max) {
    awaited_.erase(std::exchange(set.awaited, {}));
    set.awaited_until.reset();
  } else if (bytes > awaited_expression_bytes_max) {
    std::map<topic_name, subscription> all;
    for (const auto& [topic, one] : *set.topics)
      all.emplace(topic, subscription{topic});
    replace_topics(set, all);
    set.is_widened = true;
  }
}

void subscription_sets::count_present(const one_set& set, bool is_added) {
  present_sets_ = is_added ? present_sets_ + 1 : present_sets_ - 1;
  for (const auto& [topic, one] : *set.topics) {
    auto& present = topics_.at(topic).present_sets;
    present = is_added ? present + 1 : present - 1;
  }
}

/// Returns the next one.
subscription_sets::set_map::iterator subscription_sets::drop_if_unused(set_map::iterator set) {
  if (set->second.members > 0 || set->second.awaited_until) return std::next(set);
  for (const auto& [topic, one] : *set->second.topics)
    count(one, false);
  return sets_.erase(set);
}

/// The previous master may have had this very expression, and could not store it.
void subscription_sets::forget_unstored(const std::vector<subscription>& wanted) {
  if (inherited_.empty() || has_inherited_difference_) return;
  auto unstored = canonical_topics(wanted);
  std::erase_if(unstored, [](const auto& one) { return selects_all(one.second); });
  for (const auto& one : filters_after({}, wanted))
    unstored.erase(one.topic);
  std::erase_if(inherited_, [&](const selection& one) {
    const bool is_guess = selects_all(one->source()) && unstored.contains(one->source().topic);
    if (is_guess) count(one, false);
    return is_guess;
  });
}

void subscription_sets::refresh() {
  const auto is_lacking = [this](const selection& former) {
    const auto& topics = *sets_.begin()->second.topics;
    const auto own = topics.find(former->source().topic);
    return own == topics.end() || !own->second->covers(*former);
  };
  const bool lacks_inherited = sets_.empty() ? has_inherited_difference_ && !inherited_.empty()
                                             : std::ranges::any_of(inherited_, is_lacking);
  const bool differ = !is_broadcasting_ && (sets_.size() > 1 || lacks_inherited);
  has_changed_ |= std::exchange(differ_, differ) || differ;
  if (sets_.size() > compared_sets_max) return;
  for (auto& [key, one] : sets_)
    one.is_covered = differ && std::ranges::any_of(sets_, [&own = *one.topics](const auto& other) {
                       const auto& theirs = *other.second.topics;
                       return other.second.members > 0 && &theirs != &own && covers_all(theirs, own)
                              && !covers_all(own, theirs);
                     });
}

// -- what there is --------------------------------------------------------------------------------

std::size_t subscription_sets::size() const {
  return differ_ ? std::max<std::size_t>(sets_.size(), 2) : 1;
}

std::vector<subscription> subscription_sets::selections() const {
  // They are written with each change of the group.
  constexpr std::size_t topics_max = 1'024, per_topic_max = 16, bytes_max = 128 * 1'024;
  std::vector<subscription> result;
  std::size_t topics = 0, bytes = 0;
  for (auto i = topics_.begin(); differ_ && i != topics_.end() && topics++ < topics_max; ++i) {
    const auto& [topic, entry] = *i;
    if (!remoting::is_valid_utf8(topic.value)) continue;
    bool fits = entry.counts.size() <= per_topic_max;
    for (auto one = entry.counts.begin(); fits && one != entry.counts.end(); ++one)
      fits = remoting::is_valid_utf8(one->second.first->source().expression)
             && (bytes += one->first.second.size()) <= bytes_max;
    if (!fits) result.push_back({topic});
    for (auto one = entry.counts.begin(); fits && one != entry.counts.end(); ++one)
      result.push_back(one->second.first->source());
  }
  return result;
}

const subscription_sets::one_set* subscription_sets::find(const client_id& client) const {
  const auto known = clients_.find(client);
  return known == clients_.end() ? nullptr : &sets_.at(known->second);
}

std::string subscription_sets::of(const client_id& client) const {
  const auto* own = find(client);
  return own == nullptr ? std::string{} : text_of(*own->topics);
}

const std::vector<subscription>* subscription_sets::common() const {
  return present_sets_ == 1 ? &sets_.at(clients_.begin()->second).newest : nullptr;
}

bool subscription_sets::is_subscribed(const topic_name& topic) const {
  if (is_retry_topic(topic)) return present_sets_ > 0;
  const auto known = topics_.find(topic);
  return known != topics_.end() && known->second.present_sets > 0;
}

// -- who gets what --------------------------------------------------------------------------------

bool subscription_sets::subscribes(const client_id& client, const topic_name& topic) const {
  const auto* own = find(client);
  return own != nullptr && (is_retry_topic(topic) || own->topics->contains(topic));
}

bool subscription_sets::are_alike(const client_id& one, const client_id& other) const {
  return find(one) == find(other);
}

bool subscription_sets::is_covered(const client_id& client) const {
  const auto* own = differ_ && sets_.size() <= compared_sets_max ? find(client) : nullptr;
  return own != nullptr && own->is_covered;
}

bool subscription_sets::selects(const client_id& client, const topic_name& topic,
                                std::string_view properties) const {
  const auto* own = find(client);
  return own != nullptr
         && accepts_in(*own->topics, topic == retries_ ? origin_of(properties) : topic, properties);
}

std::shared_ptr<const member_selection> subscription_sets::any_in(const topic_entry& topic) const {
  if (topic.any) return topic.any;
  std::vector<selection> all;
  for (const auto& [source, one] : topic.counts)
    all.push_back(one.first);
  const auto any = [all](queue_offset, std::string_view properties) {
    return std::ranges::any_of(all, [=](const selection& one) { return one->accepts(properties); });
  };
  return topic.any = std::make_shared<const member_selection>(
           member_selection{{}, std::make_shared<const record_selector>(any)});
}

/// A retry that no member selects any more goes to any member, since a listener has failed it.
std::shared_ptr<const member_selection>
subscription_sets::retry_selection(const client_id& client) const {
  std::map<topic_name, std::shared_ptr<const record_selector>> any;
  for (const auto& [topic, entry] : topics_)
    any.emplace(topic, any_in(entry)->selects);
  const auto* set = find(client);
  member_selection result;
  result.takes = [own = set != nullptr ? set->topics : nullptr,
                  others = std::move(any)](std::string_view properties) {
    const auto origin = origin_of(properties);
    const auto wanted = others.find(origin);
    return wanted == others.end() || (own && accepts_in(*own, origin, properties))
           || !(*wanted->second)({}, properties);
  };
  return std::make_shared<const member_selection>(std::move(result));
}

std::shared_ptr<const member_selection>
subscription_sets::selection_for(const client_id& client, const topic_name& topic,
                                 const message_filter& filter) const {
  const auto* set = find(client);
  if (is_broadcasting_ || (!differ_ && (set != nullptr || sets_.empty()))
      || planted(bug::pass_selected_message))
    return nullptr;
  if (topic == retries_) return differ_ ? retry_selection(client) : nullptr;
  const auto known = topics_.find(topic);
  if (known == topics_.end()) return nullptr;
  const auto& counts = known->second.counts;
  const auto& first = *counts.begin()->second.first;
  const bool is_declared = set != nullptr && set->topics->contains(topic);
  if (counts.size() == 1 && (is_declared || first.filter() == filter)) return nullptr;
  // A client compares the tags themselves, and drops a message that has only the hash of one.
  auto declared = is_declared ? set->topics->at(topic) : nullptr;
  if (declared && declared->filter() != filter) declared = nullptr;
  auto result = counts.size() == 1 ? member_selection{first.filter()} : *any_in(known->second);
  result.takes = [declared, requested = lazy_selector(filter),
                  any = any_in(known->second)->selects](std::string_view properties) {
    return (declared ? declared->accepts(properties) : requested({}, properties))
           || !(*any)({}, properties);
  };
  return std::make_shared<const member_selection>(std::move(result));
}

} // namespace cafmq
