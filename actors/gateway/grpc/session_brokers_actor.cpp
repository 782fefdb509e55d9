#include <algorithm>
#include <set>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway::grpc {

void at_all_brokers(pointer self, const call& to, replica_use use,
                    const std::vector<topic_name>& topics, const broker_step& step,
                    const on_error& done) {
  const auto is_done = std::make_shared<bool>(false);
  const auto finish_once = [=](const caf::error& why) {
    if (!std::exchange(*is_done, true)) done(why);
  };
  const auto visited = std::make_shared<std::set<broker_name>>();
  const countdown open_topics{topics.size(), finish_once};
  const auto visit = [=](const topic_route& route) {
    const countdown open{route.brokers.size(), open_topics};
    const auto ended = [=](const caf::error& why) {
      if (!why) finish_once({});
      open.finish(why);
    };
    for (const auto& broker : route.brokers) {
      if (use != replica_use::master && !visited->insert(broker.broker).second) {
        open.finish();
        continue;
      }
      auto wanted = request_for(self, to, route.topic, use, broker.broker);
      wanted.run = [=](const relay_attempt& attempt) { step(attempt, ended); };
      wanted.failed = ended;
      self->state.relay->submit(std::move(wanted));
    }
  };
  for (const auto& topic : topics)
    self->state.relay->find_route(topic, visit, open_topics);
}

void when_permitted(pointer self, const call& to, std::vector<topic_name> topics,
                    const permission_check& check, const on_reply<principal>& done,
                    const on_error& failed) {
  constexpr std::size_t topics_asked_max = 8; // a stranger must not start work for thousands
  const auto user = std::make_shared<principal>();
  const auto step = [=](const relay_attempt& attempt, const on_error& ended) {
    if (const auto why = check(attempt)) return attempt(why);
    *user = attempt.who();
    if (attempt.succeed()) ended({});
  };
  const auto decide = std::make_shared<const on_error>(
    [=](const caf::error& why) { why ? failed(why) : done(*user); });
  const auto ask_any_broker = [=] {
    const auto ended = [=](const caf::error& why) { (*decide)(why); };
    self->state.relay->find_broker_topics(
      [=](const std::vector<topic_name>& all) {
        at_all_brokers(self, to, replica_use::reader, all, step, ended);
      },
      ended);
  };
  if (topics.empty()) return ask_any_broker();
  topics.resize(std::min(topics.size(), topics_asked_max));
  at_all_brokers(self, to, replica_use::reader, topics, step, [=](const caf::error& why) {
    code_of(why) == errc::topic_not_exist ? ask_any_broker() : (*decide)(why);
  });
}

} // namespace cafmq::gateway::grpc
