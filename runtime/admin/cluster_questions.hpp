#pragma once

#include <algorithm>
#include <atomic>
#include <caf/expected.hpp>
#include <caf/scoped_actor.hpp>
#include <cassert>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/support/request_actor.hpp"
#include "messages/errors.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/admin/admin_port.hpp"
#include "runtime/client/client_core.hpp"

namespace cafmq {

/// Ends an operation of `admin` from within, which makes a failure of it.
struct refused {
  failure why;
  error_reason reason{}; ///< of the error that caused it
};

[[noreturn]] void refuse(errc code, std::string sentence);
[[noreturn]] void refuse(const caf::error& why);
/// The same, with the broker's name and address.
[[noreturn]] void refuse(const broker_info& broker, const caf::error& why);

/// Refuses in the child of a `fork`, where the locks of the system may be held for ever.
caf::actor_system& running_system(client_core& core);

/// Each member of each broker name in the routes.
std::vector<broker_info> brokers_of(const cluster_info& info);

/// The chosen broker names whose master is missing, or of which only slaves run.
std::vector<unreachable_broker> absent_masters_in(const cluster_info& info,
                                                  const broker_choice& where);

/// Asks the name server and the brokers of a cluster: what all operations of `admin` are made of.
/// Each function throws `refused` where there is no answer.
class cluster_questions {
public:
  explicit cluster_questions(std::shared_ptr<client_core> core)
      : core_(std::move(core)), port_(make_blocking_port(core_)) {}
  /// For the simulator, which has no `core`.
  explicit cluster_questions(std::shared_ptr<admin_port> port) : port_(std::move(port)) {}

  client_core& core() const {
    assert(core_);
    return *core_;
  }

  // A procedure that the simulator runs uses these, and no `core`, clock or thread of its own.
  const client_config& config() const { return port_->config(); }
  std::string own_id() const { return core_ ? core_->id() : "operator"; }
  client_handle routes() const { return port_->routes(); }
  connector_handle connector() const { return port_->connector(); }
  admin_port::time_point now() const { return port_->now(); }
  wall_time_ms wall_now() const { return port_->wall_now(); }
  void sleep_for(std::chrono::milliseconds duration) const { port_->sleep_for(duration); }

  /// Calls `work` for each item at once, so that those which wait cost their time together.
  template <class Items, class Work>
  auto in_parallel(const Items& items, Work work) const {
    using outcome = decltype(work(items.front()));
    std::vector<std::optional<outcome>> found(items.size());
    port_->run_together(items.size(), [&](std::size_t i) { found[i].emplace(work(items[i])); });
    std::vector<outcome> all;
    all.reserve(found.size());
    for (auto& one : found)
      all.push_back(std::move(*one));
    return all;
  }

  /// A request during which the caller does something else.
  template <class Reply>
  class pending_reply {
  public:
    explicit pending_reply(std::unique_ptr<request_batch> batch) : batch_(std::move(batch)) {}
    bool is_ready() const { return batch_->has_response(); }
    /// Waits for it. Call it once.
    caf::expected<Reply> get() const { return reply_in<Reply>(batch_->receive(0)); }

  private:
    std::unique_ptr<request_batch> batch_;
  };

  template <class Reply, class Handle, class Request>
  pending_reply<Reply> begin_request(const Handle& to, const Request& request,
                                     std::chrono::milliseconds limit) const {
    auto batch = port_->open_batch();
    batch->send(caf::actor_cast<caf::actor>(to), make_message(request), limit);
    return pending_reply<Reply>{std::move(batch)};
  }

  template <class Reply, class Request>
  Reply ask_name_server(const Request& request) const {
    auto answer = try_name_server<Reply>(request);
    if (!answer) refuse(answer.error());
    return std::move(*answer);
  }

  /// The same, with the refusal as a value.
  template <class Reply, class Request>
  caf::expected<Reply> try_name_server(const Request& request) const {
    static_assert(responds_with<client_handle, Request, Reply>);
    return reply_in<Reply>(call_name_server(make_message(request)));
  }

  template <class Reply, class Request>
  Reply ask_broker(const broker_info& broker, const Request& request) const {
    auto answer = try_broker<Reply>(broker, request);
    if (!answer) refuse(broker, answer.error());
    return std::move(*answer);
  }

  /// The same, with the refusal as a value; also when the broker cannot be reached. If a master has
  /// handed over meanwhile, its successor gets the request.
  template <class Reply, class Request>
  caf::expected<Reply> try_broker(const broker_info& broker, const Request& request) const {
    static_assert(responds_with<broker_handle, Request, Reply>);
    const auto sent = make_message(request);
    return reply_in<Reply>(or_from_successor(call_broker(broker.address, sent), broker, sent));
  }

  /// One question to several brokers at once: those that do not answer cost their time together.
  /// The answers come in the order of the brokers.
  template <class Reply, class Request>
  std::vector<caf::expected<Reply>> ask_all(const std::vector<broker_info>& brokers,
                                            const Request& request) const {
    static_assert(responds_with<broker_handle, Request, Reply>);
    return replies_in<Reply>(call_all(brokers, make_message(request)));
  }

  /// Many questions to one broker, which need not wait for each other. The answers come in their
  /// order.
  template <class Reply, class Request>
  std::vector<caf::expected<Reply>> ask_many(const broker_info& broker,
                                             const std::vector<Request>& requests) const {
    static_assert(responds_with<broker_handle, Request, Reply>);
    std::vector<caf::message> messages;
    for (const auto& one : requests)
      messages.push_back(make_message(one));
    return replies_in<Reply>(call_many(broker, messages));
  }

  /// The same for changes. If a master has handed over meanwhile, its successor gets the rest.
  template <class Reply, class Request>
  std::vector<caf::expected<Reply>> ask_master_many(const broker_info& master,
                                                    const std::vector<Request>& requests) const {
    auto replies = ask_many<Reply>(master, requests);
    std::vector<std::size_t> left;
    std::vector<Request> again;
    for (std::size_t i = 0; i < replies.size(); ++i)
      if (!replies[i] && code_of(replies[i].error()) == errc::is_slave) {
        left.push_back(i);
        again.push_back(requests[i]);
      }
    if (const auto successor = left.empty() ? std::nullopt : successor_of(master))
      for (auto at = left.begin(); auto& reply : ask_many<Reply>(*successor, again))
        replies[*at++] = std::move(reply);
    return replies;
  }

  /// Answers within the configured time, or is an error.
  template <class Reply, class Handle, class Request>
  caf::expected<Reply> ask(const Handle& handle, const Request& request) const {
    static_assert(responds_with<Handle, Request, Reply>);
    return reply_in<Reply>(call(handle, make_message(request)));
  }

  template <class Reply, class Link, class Request>
  requires requires(Link link) { link.handle; }
  caf::expected<Reply> ask(const Link& link, const Request& request) const {
    return ask<Reply>(link.handle, request);
  }

  /// A name server that has just started first gets the time to hear from its brokers.
  cluster_info info() const;
  /// The same, but if a broker name is between two masters, it waits briefly for the next one.
  cluster_info info_after_switchover() const;
  /// Those in the routes.
  std::vector<broker_info> brokers() const { return brokers_of(info()); }
  /// At least one. Error: broker_not_exist; the sentence says whether they are missing.
  std::vector<broker_info> masters(const broker_choice& where = {}) const;
  topic_route route(const topic_name& topic) const;

  struct found_masters {
    std::vector<broker_info> there;
    std::vector<unreachable_broker> missing;
  };
  /// For questions that can do without some of them. At least one of both.
  found_masters find_masters() const;

  /// Asks one master after the other. `ask` may refuse for a master that does not answer; the next
  /// ones are asked all the same. Returns those that have not told.
  template <class Ask>
  std::vector<unreachable_broker> ask_each_master(Ask ask) const {
    auto masters = find_masters();
    for (const auto& broker : masters.there)
      try {
        ask(broker);
      } catch (const refused& end) {
        if (end.why.code == errc::no_permission) throw;
        masters.missing.push_back({broker.name, end.why.sentence});
      }
    return std::move(masters.missing);
  }

private:
  // Sending and waiting are compiled once, for messages of any type.
  using response = caf::expected<caf::message>;
  template <class Handle>
  response call(const Handle& to, const caf::message& request) const {
    return call_untyped(caf::actor_cast<caf::actor>(to), request);
  }
  response call_untyped(const caf::actor& to, const caf::message& request) const;
  /// A name server that has just started knows no broker yet. Another one responds for it.
  response call_name_server(const caf::message& request) const;
  std::vector<response> call_all(const std::vector<broker_info>& brokers,
                                 const caf::message& request) const;
  std::vector<response> call_many(const broker_info& broker,
                                  const std::vector<caf::message>& requests) const;

  response call_broker(const std::string& address, const caf::message& request) const;
  /// Repeats a request that a former master has refused, if another one appears in time.
  /// Waits briefly for it.
  std::optional<broker_info> successor_of(const broker_info& master) const;
  response or_from_successor(response first, const broker_info& master,
                             const caf::message& request) const;

  template <class Handle, class Request, class Reply>
  static constexpr bool responds_with = std::is_same_v<reply_to<Handle, Request>, Reply>;

  template <class Reply>
  static caf::expected<Reply> reply_in(response from) {
    if (!from) return std::move(from.error());
    if (from->size() != 1 || !from->match_element<Reply>(0)) return caf::sec::unexpected_response;
    return std::move(from->get_mutable_as<Reply>(0));
  }

  template <class Reply>
  static std::vector<caf::expected<Reply>> replies_in(std::vector<response> from) {
    std::vector<caf::expected<Reply>> result;
    for (auto& one : from)
      result.push_back(reply_in<Reply>(std::move(one)));
    return result;
  }

  std::shared_ptr<client_core> core_;
  std::shared_ptr<admin_port> port_;
  /// A lasting lack of a master delays only the first call.
  std::shared_ptr<std::atomic<bool>> has_waited_in_vain_ = std::make_shared<std::atomic<bool>>();
};

/// For operations that are no part of the public API.
inline const cluster_questions& requests_of(const admin& cluster) { return *cluster.cluster_; }

/// Whether an operation for these brokers concerns this one.
bool is_chosen(const broker_choice& where, const cluster_name& cluster, const broker_name& broker);

/// The master of a broker name in a route; broker_not_exist where it has none.
caf::expected<broker_info> master_of(const topic_route& route, const broker_name& name);

} // namespace cafmq
