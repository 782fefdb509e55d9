#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "runtime/testing/scenario/explore/explore.hpp"
#include "runtime/testing/scenario/step_table.hpp"
#include "runtime/testing/scenario/story_check.hpp"
#include "runtime/testing/scenario/story_keys.hpp"

namespace cafmq::scenario {

namespace {

using std::chrono::milliseconds;
using name_set = std::set<std::string>;

bool is_about_links(deed what) { return form_of(what).of == step_object::links; }

// -- stories without something, and without what cannot be without it -----------------------------

/// Steps forget processes that are gone. One that is left without any says nothing, and a link
/// needs both ends.
void forget_processes(story& of, const name_set& gone) {
  const auto is_gone = [&](const std::string& name) { return gone.contains(name); };
  std::erase_if(of.steps, [&](step& one) {
    if (one.point && is_gone(one.point->broker)) return true;
    const auto erased = std::erase_if(one.who, is_gone);
    return erased > 0 && (one.who.empty() || is_about_links(one.what));
  });
}

/// Steps and expectations forget groups and senders that are gone.
void forget_expectations(story& of) {
  name_set there;
  for (const auto& client : of.clients) {
    there.insert(client.name);
    if (const auto* member = std::get_if<member_role>(&client.does)) there.insert(member->group);
  }
  std::erase_if(of.steps, [&](const step& one) {
    return form_of(one.what).of == step_object::groups && !there.contains(one.who.front());
  });
  std::erase_if(of.groups, [&](const auto& one) { return !there.contains(one.group); });
  std::erase_if(of.senders, [&](const auto& one) { return !there.contains(one.client); });
}

/// Erases the elements `begin` to `end`, and returns their names.
template <class Role>
name_set erase_roles(std::vector<Role>& all, std::size_t begin, std::size_t end) {
  name_set gone;
  const auto first = all.begin() + static_cast<std::ptrdiff_t>(begin);
  const auto last = all.begin() + static_cast<std::ptrdiff_t>(end);
  for (auto one = first; one != last; ++one)
    gone.insert(one->name);
  all.erase(first, last);
  return gone;
}

story without_steps(story of, std::size_t begin, std::size_t end) {
  const auto first = of.steps.begin();
  of.steps.erase(first + static_cast<std::ptrdiff_t>(begin),
                 first + static_cast<std::ptrdiff_t>(end));
  return of;
}

story without_clients(story of, std::size_t begin, std::size_t end) {
  forget_processes(of, erase_roles(of.clients, begin, end));
  forget_expectations(of);
  return of;
}

story without_topics(story of, std::size_t begin, std::size_t end) {
  const auto gone = erase_roles(of.topics, begin, end);
  std::erase_if(of.steps, [&](const step& one) { return gone.contains(one.topic); });
  for (auto i = of.clients.size(); i-- > 0;) {
    const auto topic = std::visit([](const auto& role) { return role.topic; }, of.clients[i].does);
    if (gone.contains(topic)) of = without_clients(std::move(of), i, i + 1);
  }
  return of;
}

/// Slaves go with their master. Topics that were on these brokers only are on all others now.
story without_brokers(story of, std::size_t begin, std::size_t end) {
  auto gone = erase_roles(of.brokers, begin, end);
  for (const auto& broker : of.brokers)
    if (gone.contains(broker.slave_of)) gone.insert(broker.name);
  std::erase_if(of.brokers, [&](const auto& one) { return gone.contains(one.name); });
  for (auto& topic : of.topics)
    std::erase_if(topic.brokers, [&](const auto& name) { return gone.contains(name); });
  forget_processes(of, gone);
  return of;
}

story without_name_servers(story of, std::size_t begin, std::size_t end) {
  const auto first = of.name_servers.begin() + static_cast<std::ptrdiff_t>(begin);
  const auto last = of.name_servers.begin() + static_cast<std::ptrdiff_t>(end);
  const name_set gone{first, last};
  of.name_servers.erase(first, last);
  forget_processes(of, gone);
  return of;
}

story without_proxies(story of) {
  of.proxies = false;
  return of;
}

story without_controllers(story of) {
  const auto controllers = controllers_of(of);
  of.controllers = 0;
  std::erase_if(of.steps,
                [](const step& one) { return has_trait(one.what, step_trait::needs_controllers); });
  forget_processes(of, {controllers.begin(), controllers.end()});
  return of;
}

/// All settings, one list behind the other.
std::size_t count_settings(const story& of) {
  std::size_t count = 0;
  for (const auto& broker : of.brokers)
    count += broker.settings.size();
  for (const auto& client : of.clients)
    count += client.settings.size();
  return count;
}

story without_settings(story of, std::size_t begin, std::size_t end) {
  std::size_t at = 0;
  const auto is_out = [&](const std::string&) {
    const auto here = at++;
    return begin <= here && here < end;
  };
  for (auto& broker : of.brokers)
    std::erase_if(broker.settings, is_out);
  for (auto& client : of.clients)
    std::erase_if(client.settings, is_out);
  return of;
}

/// A story needs a broker.
bool has_other_masters(const story& of, std::size_t broker) {
  return !of.brokers[broker].slave_of.empty() || broker_names(of).size() > 1;
}

/// Without all that happens to one process.
story without_fate(story of, const std::string& who) {
  std::erase_if(of.steps, [&](const step& one) {
    return std::find(one.who.begin(), one.who.end(), who) != one.who.end();
  });
  return of;
}

// -- plainer parts --------------------------------------------------------------------------------

using change = void (*)(story&, std::size_t);

template <class Role, class Make>
void change_role(story& of, std::size_t i, Make make) {
  if (auto* role = std::get_if<Role>(&of.clients[i].does)) make(*role);
}

/// Members of a group are of one kind.
template <class Make>
void change_group(story& of, std::size_t i, Make make) {
  const auto* one = std::get_if<member_role>(&of.clients[i].does);
  if (!one) return;
  const auto group = one->group;
  for (auto& client : of.clients)
    if (auto* role = std::get_if<member_role>(&client.does); role && role->group == group)
      make(*role);
}

/// Each makes one thing about a client plainer.
constexpr change plainer_clients[] = {
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.batch = 1; });
  },
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.body_bytes = 0; });
  },
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.delay = {}; });
  },
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.transactions = false; });
  },
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.in_order = false; });
  },
  [](story& of, std::size_t i) {
    change_role<sender_role>(of, i, [](auto& role) { role.reuses_id = false; });
  },
  [](story& of, std::size_t i) {
    change_role<member_role>(of, i, [](auto& role) { role.fails_every = 0; });
  },
  [](story& of, std::size_t i) { change_group(of, i, [](auto& role) { role.rejects_every = 0; }); },
  [](story& of, std::size_t i) {
    change_role<member_role>(of, i, [](auto& role) { role.takes = story_time{0}; });
  },
  [](story& of, std::size_t i) {
    change_group(of, i, [](auto& role) { role.broadcasting = false; });
  },
  [](story& of, std::size_t i) {
    change_group(of, i, [](auto& role) { role.pops = story_time{0}; });
  },
  [](story& of, std::size_t i) { change_group(of, i, [](auto& role) { role.in_order = false; }); },
};

/// And about a step.
constexpr change plainer_steps[] = {
  [](story& of, std::size_t i) { of.steps[i].point.reset(); },
  [](story& of, std::size_t i) { of.steps[i].one_way = false; },
  [](story& of, std::size_t i) {
    if (!is_about_links(of.steps[i].what) && of.steps[i].who.size() > 1) of.steps[i].who.resize(1);
  },
};

class shrinker {
public:
  shrinker(story failing, const std::function<bool(const story&)>& fails, int tries_max)
      : best_(std::move(failing)), fails_(fails), tries_left_(tries_max) {}

  /// Large parts first: each that goes makes all further tries quicker, and the rest clearer.
  story run() {
    for (bool changed = true; changed && tries_left_ > 0;) {
      const auto before = best_;
      drop_parts();
      make_plainer();
      lessen_numbers();
      lessen_times();
      changed = best_ != before;
    }
    return std::move(best_);
  }

private:
  bool attempt(story smaller) {
    smaller = without_senseless_steps(std::move(smaller)); // else its file could not be read
    if (tries_left_ <= 0 || smaller == best_) return false;
    if (smaller.is_strict && !has_strict_cluster(smaller)) return false;
    --tries_left_;
    if (!fails_(smaller)) return false;
    best_ = std::move(smaller);
    return true;
  }

  /// Takes out neighbours: as many as there are, then halves, quarters, single ones; the last
  /// first, and never the first `kept`.
  template <class Count, class Without>
  void drop(Count count, Without without, std::size_t kept = 0) {
    for (auto size = count(best_); size > 0; size /= 2)
      for (auto end = count(best_); end > kept;) {
        const auto begin = end - std::min(size, end - kept);
        attempt(without(best_, begin, end));
        end = begin;
      }
  }

  void drop_parts() {
    drop([](const story& of) { return of.steps.size(); }, without_steps);
    drop([](const story& of) { return of.clients.size(); }, without_clients);
    drop([](const story& of) { return of.topics.size(); }, without_topics);
    for (std::size_t i = 0; i < best_.brokers.size() && best_.brokers.size() > 1;)
      if (!has_other_masters(best_, i) || !attempt(without_brokers(best_, i, i + 1))) ++i;
    attempt(without_controllers(best_));
    if (best_.proxies) attempt(without_proxies(best_));
    for (std::size_t i = 0; i < best_.name_servers.size() && best_.name_servers.size() > 1;)
      if (!attempt(without_name_servers(best_, i, i + 1))) ++i;
    name_set touched;
    for (const auto& one : best_.steps)
      touched.insert(one.who.begin(), one.who.end());
    for (const auto& who : touched)
      attempt(without_fate(best_, who));
    drop(count_settings, without_settings);
  }

  void make_plainer() {
    for (const auto make : plainer_clients)
      for (std::size_t i = 0; i < best_.clients.size(); ++i)
        attempt_change([=](story& of) { make(of, i); });
    for (const auto make : plainer_steps)
      for (std::size_t i = 0; i < best_.steps.size(); ++i)
        attempt_change([=](story& of) { make(of, i); });
    for (std::size_t i = 0; i < best_.topics.size(); ++i)
      attempt_change([=](story& of) { of.topics[i].brokers.clear(); });
  }

  template <class Make>
  bool attempt_change(Make make) {
    auto changed = best_;
    make(changed);
    return attempt(std::move(changed));
  }

  /// `number(story)` is a reference to what is to be as small as it can be, but not below `least`.
  template <class Number>
  void lessen(Number number, std::int64_t least) {
    for (bool again = true; again;) {
      const std::int64_t now = number(best_);
      again = false;
      for (const auto next : {least, now / 10, now / 2, now - 1}) {
        if (next < least || next >= now) continue;
        again = attempt_change([&](story& of) {
          auto& what = number(of);
          what = static_cast<std::remove_reference_t<decltype(what)>>(next);
        });
        if (again) break;
      }
    }
  }

  void lessen_numbers() {
    for (std::size_t i = 0; i < best_.clients.size(); ++i)
      if (std::holds_alternative<sender_role>(best_.clients[i].does)
          && std::get<sender_role>(best_.clients[i].does).messages > 0)
        lessen(
          [=](story & of) -> auto& { return std::get<sender_role>(of.clients[i].does).messages; },
          1);
    for (std::size_t i = 0; i < best_.topics.size(); ++i)
      lessen(
        [=](story & of) -> auto& { return of.topics[i].queues; }, 1);
    for (std::size_t i = 0; i < best_.steps.size(); ++i)
      if (best_.steps[i].amount > 1)
        lessen(
          [=](story & of) -> auto& { return of.steps[i].amount; }, 1);
  }

  // -- times --------------------------------------------------------------------------------------
  /// All that follows a pause comes earlier; then each time becomes as round as it can be.
  void lessen_times() {
    for (std::size_t i = 0; i < best_.steps.size(); ++i)
      shorten_pause(i);
    for (const auto round : {1'000'000, 100'000, 10'000, 1'000}) {
      for (std::size_t i = 0; i < best_.steps.size(); ++i)
        attempt_change([=](story& of) { round_step(of, i, story_time{round}); });
      for (std::size_t i = 0; i < best_.clients.size(); ++i)
        attempt_change([=](story& of) {
          change_role<sender_role>(of, i, [=](auto& role) {
            if (role.every.count() > round) role.every -= role.every % story_time{round};
          });
        });
    }
    const auto last = best_.steps.empty() ? story_time{0} : best_.steps.back().at;
    for (const auto rest : {1, 2, 5, 10, 30}) {
      const auto seconds =
        std::chrono::ceil<std::chrono::seconds>(last) + std::chrono::seconds{rest};
      if (seconds < best_.lasts && attempt_change([=](story& of) { of.lasts = seconds; })) break;
    }
  }

  void shorten_pause(std::size_t i) {
    const auto before = i == 0 ? story_time{0} : best_.steps[i - 1].at;
    for (const auto part : {1, 2, 4}) { // all of it, half of it, a quarter
      const auto pause = best_.steps[i].at - before;
      const auto by = std::chrono::floor<milliseconds>(pause / part);
      if (by.count() == 0) return;
      attempt_change([=](story& of) {
        for (auto k = i; k < of.steps.size(); ++k)
          of.steps[k].at -= by;
        if (of.lasts > by) of.lasts -= by;
      });
    }
  }

  /// Steps stay in their order.
  static void round_step(story& of, std::size_t i, story_time to) {
    auto& at = of.steps[i].at;
    const auto rounded = at - at % to;
    if (i == 0 || rounded >= of.steps[i - 1].at) at = rounded;
  }

  story best_;
  const std::function<bool(const story&)>& fails_;
  int tries_left_;
};

} // namespace

story shrink(story failing, const std::function<bool(const story&)>& fails, int tries_max) {
  return shrinker{std::move(failing), fails, tries_max}.run();
}

} // namespace cafmq::scenario
