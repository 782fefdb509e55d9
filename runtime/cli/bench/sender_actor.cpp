#include "runtime/cli/bench/sender_actor.hpp"

#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>

#include "actors/client/producer/producer_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/message_carrier.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"

namespace cafmq::program {

/// To a sender: begin.
struct start_sending {};

} // namespace cafmq::program

CAFMQ_LOCAL_MESSAGE(cafmq::program::start_sending)

namespace cafmq::program {

namespace {

using steady_clock = std::chrono::steady_clock;
using sender_handle = caf::typed_actor<caf::reacts_to<start_sending>>;

struct sender_parts {
  producer_handle to;
  send_message content;
  end_of_run* end;
  tally* counts;
};

struct sender_state {
  static inline const char* name = "bench_sender";

  std::optional<sender_parts> parts;
  latency_recorder latencies;
  std::int64_t stored = 0;
  std::int64_t open = 0; ///< transactions that are decided, and not ended yet
  bool is_done = false;
};
using sender_pointer = sender_handle::stateful_pointer<sender_state>;

void quit_when_done(sender_pointer self) {
  auto& state = self->state;
  if (!state.is_done || state.open > 0) return;
  state.parts->counts->merge(state.stored, state.latencies);
  state.parts.reset();
  self->quit();
}

/// Nobody waits for it but the end of the run.
void commit(sender_pointer self, const sent_message& half) {
  ++self->state.open;
  const auto ended = [=] {
    --self->state.open;
    quit_when_done(self);
  };
  self
    ->request(self->state.parts->to, caf::infinite,
              end_transaction{half, transaction_state::commit})
    .then([=](const transaction_ended&) { ended(); },
          [=](const caf::error& why) {
            self->state.parts->counts->failed(1, failure_of(why));
            ended();
          });
}

void send_next(sender_pointer self) {
  auto& state = self->state;
  if (!state.parts->end->take(1)) {
    state.is_done = true;
    return quit_when_done(self);
  }
  self->request(state.parts->to, caf::infinite, state.parts->content)
    .then(
      [=, started = steady_clock::now()](const sent_message& sent) {
        ++self->state.stored;
        if (self->state.parts->content.half) commit(self, sent);
        self->state.latencies.record(steady_clock::now() - started);
        send_next(self);
      },
      [=](const caf::error& why) {
        self->state.parts->counts->failed(1, failure_of(why));
        send_next(self);
      });
}

sender_handle::behavior_type sender_actor(sender_pointer self, const sender_parts& parts) {
  make_safe(self);
  self->state.parts = parts;
  return {[=](start_sending) { send_next(self); }};
}

producer_handle make_producer(client_core& core, producer_config config,
                              caf::execution_unit* home) {
  // The senders limit what is in flight themselves.
  config.back_pressure_for_async_send_num = INT32_MAX;
  config.back_pressure_for_async_send_size = std::int64_t{1} << 40; // the largest valid value
  return spawn_producer(core.system(),
                        {.config = config,
                         .client = core.routes(),
                         .id = core.next_member_id(),
                         .encoder = {config, core.address(), core.make_keys()},
                         .clock = system_wall_clock(),
                         .random = system_random(),
                         .heartbeat_interval = core.config().heartbeat_broker_interval,
                         .home = home});
}

} // namespace

load_result send_load_by_actors(client_core& core, const producer_config& config,
                                const load_options& options, stop_signal& stop) {
  auto& system = core.system();
  auto* home = &system.middleman().backend();
  load_result outcome;
  tally counts{outcome};
  end_of_run end{options, stop};
  auto producer = make_producer(core, config, home);
  const bool half = options.style == send_style::transaction;
  const sender_parts parts{producer, {make_message(options), {}, {}, half}, &end, &counts};
  caf::scoped_actor self{system};
  const auto started = steady_clock::now();
  for (int i = 0; i < options.senders; ++i) {
    auto sender = spawn_in(home, system, sender_actor, parts);
    self->monitor(sender);
    self->send(sender, start_sending{});
  }
  for (int i = 0; i < options.senders; ++i)
    self->receive([](const caf::down_msg&) {});
  outcome.elapsed = steady_clock::now() - started;
  self->request(producer, config.send_msg_timeout, close_producer{})
    .receive([](const producer_closed&) {}, [](const caf::error&) {});
  return outcome;
}

} // namespace cafmq::program
