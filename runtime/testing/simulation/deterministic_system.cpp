#include "runtime/testing/simulation/deterministic_system.hpp"

#include <algorithm>
#include <caf/message_id.hpp>
#include <caf/message_priority.hpp>
#include <set>

#include "actors/support/expensive_checks.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/register_messages.hpp"

namespace cafmq::simulation {

namespace {

constexpr wall_time_ms wall_start = 1'704'067'200'000; // 2024-01-01 00:00 UTC

caf::behavior probe_actor(caf::event_based_actor* self,
                          std::shared_ptr<std::vector<caf::message>> notices) {
  make_safe(self);
  self->set_default_handler(
    [notices](caf::scheduled_actor* who, caf::message_view& what) -> caf::result<caf::message> {
      notices->push_back(what.move_content_to_message());
      if (who->current_message_id().is_request())
        return caf::make_error(caf::sec::unexpected_message);
      return caf::message{};
    });
  self->set_down_handler(
    [notices](caf::down_msg& down) { notices->push_back(caf::make_message(std::move(down))); });
  return {[self](const errand& what) { what.run(self); }};
}

/// Takes a response of any type.
class any_reply : public caf::detail::behavior_impl {
public:
  explicit any_reply(std::function<void(const caf::message&)> answer)
      : answer_(std::move(answer)) {}

  caf::match_case::result invoke(caf::detail::invoke_result_visitor& result,
                                 caf::type_erased_tuple& reply) override {
    answer_(caf::message::copy(reply));
    result(); // else CAF takes the response for unexpected, and comes again with an error
    return caf::match_case::match;
  }

private:
  std::function<void(const caf::message&)> answer_;
};

errand request_errand(caf::actor receiver, caf::message request,
                      std::function<void(const caf::message&)> then) {
  return {[to = std::move(receiver), what = std::move(request),
           answer = std::move(then)](caf::event_based_actor* self) {
    const auto id = self->new_request_id(caf::message_priority::normal);
    const caf::detail::behavior_impl::pointer handler{new any_reply{answer}, false};
    self->add_multiplexed_response_handler(id.response_id(), caf::behavior{handler});
    to->eq_impl(id, self->ctrl(), self->context(), what);
  }};
}

/// Null for a job that is not an actor. A `dynamic_cast` here would take a tenth of a run's time.
caf::scheduled_actor* actor_of(caf::resumable* job) {
  return job->subtype() == caf::resumable::scheduled_actor ? static_cast<caf::scheduled_actor*>(job)
                                                           : nullptr;
}

} // namespace

bool deterministic_scheduler::step() {
  while (!jobs.empty()) {
    if (chance_ && jobs.size() > 1) std::swap(jobs.front(), jobs[(*chance_)() % jobs.size()]);
    if (run_first()) return true;
  }
  return false;
}

process_number deterministic_scheduler::process_of(const std::string& name) {
  const auto known = std::find_if(processes_.begin(), processes_.end(),
                                  [&](const auto& one) { return one.name == name; });
  const auto number = known - processes_.begin();
  if (known == processes_.end()) processes_.push_back({name});
  return static_cast<process_number>(number);
}

/// False when the first one is blocked, or belongs to a frozen process.
bool deterministic_scheduler::run_first() {
  auto* job = jobs.front();
  const auto* actor = actor_of(job);
  const auto id = actor != nullptr ? actor->id() : 0;
  const auto process = process_of(id);
  if (auto& home = processes_[at(process)]; home.frozen) {
    home.waiting.push_back(job);
    jobs.pop_front();
    return false;
  }
  if (const auto blocked = std::ranges::find(blocked_, id, &blocked_actor::id);
      blocked != blocked_.end()) {
    blocked->waiting = job;
    jobs.pop_front();
    return false;
  }
  ++steps_;
  trace_ = trace_ * 1'099'511'628'211U + id
           + static_cast<std::uint64_t>(clock().current_time.time_since_epoch().count());
  running_ = process;
  running_actor_ = id;
  // CAF's `run_once` has a temporary execution unit. An actor keeps a pointer to it, which is used
  // when another actor delivers one of its promises.
  const auto resume = [this, job] {
    jobs.pop_front();
    if (job->resume(system().dummy_execution_unit(), 1) == caf::resumable::resume_later)
      jobs.push_front(job);
    else
      intrusive_ptr_release(job);
  };
  if (step_wrapper)
    step_wrapper(process, resume);
  else
    resume();
  running_ = -1;
  if (processes_[at(process)].ending && !is_killing_) kill_process(process);
  return true;
}

void deterministic_scheduler::note(caf::resumable* job) {
  const auto* actor = actor_of(job);
  if (actor == nullptr) return;
  if (actor->id() >= actors_.size()) actors_.resize(actor->id() + 64);
  auto& known = actors_[actor->id()];
  if (!known.address) known = {caf::weak_actor_ptr{actor->ctrl()}, running()};
}

void deterministic_scheduler::enqueue(caf::resumable* job) {
  note(job);
  test_coordinator::enqueue(job);
}

void deterministic_scheduler::freeze(process_number process, bool frozen) {
  auto& home = processes_[at(process)];
  home.frozen = frozen;
  if (frozen) return;
  jobs.insert(jobs.end(), home.waiting.begin(), home.waiting.end());
  home.waiting.clear();
}

std::int64_t deterministic_scheduler::block_running_actor() {
  if (running_ <= outside_all || is_ending(running_)
      || std::ranges::count(blocked_, running_actor_, &blocked_actor::id) > 0)
    return 0;
  blocked_.push_back({running_actor_, ++tickets_});
  return tickets_;
}

void deterministic_scheduler::release(std::int64_t ticket) {
  const auto found = std::ranges::find(blocked_, ticket, &blocked_actor::ticket);
  if (found == blocked_.end()) return;
  if (found->waiting != nullptr) jobs.push_back(found->waiting);
  blocked_.erase(found);
}

void deterministic_scheduler::release_actors_of(process_number process) {
  for (const auto& one : std::vector{blocked_})
    if (process_of(one.id) == process) release(one.ticket);
}

void deterministic_scheduler::end_at_this_point(process_number process) {
  processes_[at(process)].ending = true;
  if (running_ != process) kill_process(process);
}

void deterministic_scheduler::kill_process(process_number process) {
  processes_[at(process)].ending = true;
  is_killing_ = true;
  freeze(process, false);
  release_actors_of(process);
  // An actor that awaits a response skips the exit message. It gets the response when the others
  // have died, and then needs another exit message.
  for (auto alive = SIZE_MAX, before = alive; (alive = kill_actors(process)) < before && alive > 0;)
    before = alive;
  is_killing_ = false;
  processes_[at(process)].ending = false;
}

std::size_t deterministic_scheduler::kill_actors(process_number process) {
  std::set<caf::resumable*> dying;
  for (std::size_t i = 0; i < actors_.size(); ++i) {
    const auto& known = actors_[i];
    if (known.process != process) continue;
    auto strong = caf::actor_cast<caf::strong_actor_ptr>(known.address);
    if (!strong || strong->get()->getf(caf::abstract_actor::is_terminated_flag)) continue;
    dying.insert(dynamic_cast<caf::resumable*>(strong->get()));
    // Urgent, so that nothing that waits in the mailbox is handled any more.
    strong->enqueue(nullptr, caf::make_message_id(caf::message_priority::high),
                    caf::make_message(caf::exit_msg{strong->address(), caf::exit_reason::kill}),
                    nullptr);
  }
  auto is_dying = [&](caf::resumable* job) { return dying.count(job) > 0; };
  for (auto next = std::find_if(jobs.begin(), jobs.end(), is_dying); next != jobs.end();
       next = std::find_if(jobs.begin(), jobs.end(), is_dying)) {
    std::rotate(jobs.begin(), next, next + 1);
    run_first();
  }
  return dying.size();
}

void deterministic_scheduler::kill_all() {
  for (std::size_t process = 0; process < processes_.size(); ++process) {
    freeze(static_cast<process_number>(process), false);
    release_actors_of(static_cast<process_number>(process));
  }
  for (std::size_t i = 0; i < actors_.size(); ++i)
    if (const auto strong = untyped(actors_[i].address))
      caf::anon_send_exit(strong, caf::exit_reason::kill);
}

deterministic_system::configuration::configuration() {
  load<deterministic_scheduler>();
  set("logger.inline-output", true);
  register_messages(*this);
}

deterministic_system::deterministic_system(std::optional<std::uint64_t> seed)
    : chance_(std::make_shared<std::mt19937_64>(seed.value_or(0))), system_(configuration_),
      scheduler_(dynamic_cast<deterministic_scheduler&>(system_.scheduler())) {
  set_expensive_checks(true);
  if (seed) scheduler_.shuffle(*seed);
  scheduler_.clock().current_time += std::chrono::hours(1); // no clock starts at zero
  start_ = now();
  asker_ = spawn_probe();
}

deterministic_system::~deterministic_system() {
  // Killed actors may still send; a timer that stays would keep CAF's shutdown turning for ever.
  scheduler_.kill_all();
  settle();
  scheduler_.kill_all(); // those that were spawned by a last message
  settle();
  scheduler_.clock().cancel_all();
  asker_ = {};
  settle();
  system_.await_actors_before_shutdown(false);
}

probe deterministic_system::spawn_probe() {
  probe result;
  result.self_ = system_.spawn(probe_actor, result.notices_);
  settle();
  return result;
}

void deterministic_system::send_from_nobody(const caf::actor& to, caf::message what) {
  caf::anon_send(to, std::move(what));
  settle();
}

void deterministic_system::send_untyped(const probe& sender, caf::actor to, caf::message what) {
  on_behalf_of(sender, [=](caf::event_based_actor* self) { self->send(to, what); });
}

void deterministic_system::ask_untyped(const probe& sender, caf::actor to, caf::message what,
                                       std::function<void(const caf::message&)> answer) {
  on_behalf_of(sender, request_errand(std::move(to), std::move(what), std::move(answer)).run);
}

void deterministic_system::post_request(caf::actor to, caf::message what,
                                        std::function<void(const caf::message&)> answer) {
  caf::anon_send(asker_.self_, request_errand(std::move(to), std::move(what), std::move(answer)));
}

void deterministic_system::later(caf::timespan delay, std::function<void()> what) {
  errand job{[what = std::move(what)](caf::event_based_actor*) { what(); }};
  if (delay.count() <= 0) return caf::anon_send(asker_.self_, std::move(job));
  scheduler_.clock().schedule_message(
    now() + delay, caf::actor_cast<caf::strong_actor_ptr>(asker_.self_),
    caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(job)));
}

/// Slow syncs let time pass. If heartbeats then cause further syncs, actors are ready for ever.
void deterministic_system::settle() {
  const auto end = now() + std::chrono::minutes{10};
  while (now() <= end && scheduler_.step()) {
  }
}

void deterministic_system::advance(caf::timespan duration) {
  advance_until([] { return false; }, duration);
}

bool deterministic_system::advance_until(const std::function<bool()>& condition,
                                         caf::timespan limit) {
  auto& clock = scheduler_.clock();
  const auto end = clock.current_time + limit;
  while (true) {
    // Slow syncs let time pass, and under load one follows the other without a pause.
    while (clock.current_time <= end && scheduler_.step()) {
    }
    if (clock.current_time > end) return condition();
    while (idle && idle())
      settle();
    if (condition()) return true;
    if (clock.schedule().empty() || clock.schedule().begin()->first > end) break;
    clock.trigger_timeout(); // jumps to its instant
  }
  clock.current_time = std::max(clock.current_time, end); // `idle` may have gone further
  return false;
}

void deterministic_system::block_running_actor(caf::timespan duration) {
  if (const auto ticket = scheduler_.block_running_actor())
    later(duration, [this, ticket] { scheduler_.release(ticket); });
}

void deterministic_system::pass_under_way(caf::timespan duration) {
  auto& clock = scheduler_.clock();
  const auto end = clock.current_time + duration;
  while (!clock.schedule().empty() && clock.schedule().begin()->first <= end)
    clock.trigger_timeout();
  clock.current_time = end;
}

wall_time_ms deterministic_system::wall_now() const {
  return wall_start + std::chrono::duration_cast<std::chrono::milliseconds>(now() - start_).count();
}

random_source deterministic_system::random() {
  return [chance = chance_] { return (*chance)(); };
}

} // namespace cafmq::simulation
