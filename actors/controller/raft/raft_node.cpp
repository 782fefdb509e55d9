#include "actors/controller/raft/raft_node.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/controller/raft/raft_door.hpp"

namespace cafmq {

int election_delay(const raft_settings& settings, int min, int max, std::uint64_t random) {
  const auto range = static_cast<std::uint64_t>(max - min);
  const auto tick =
    static_cast<std::uint64_t>(std::max<std::int64_t>(settings.heartbeat.count(), 1));
  const auto ticks = range / tick;
  if (ticks < settings.members) return min + static_cast<int>(random % (range + 1));
  const auto own_ticks = (ticks - settings.id) / settings.members + 1;
  const auto chosen = settings.id - 1 + random % own_ticks * settings.members;
  return min + static_cast<int>(chosen * tick + tick / 2);
}

raft_node::raft_node(const raft_settings& settings, raft_disk& disk, raft_ports ports)
    : settings_(settings), disk_(disk), ports_(std::move(ports)) {
  assert(disk.is_open());
}

raft_node::~raft_node() = default;

void raft_node::start(milliseconds now) {
  now_ = now;
  const auto& memory = disk_.memory();
  if (memory.records.empty() && !memory.image) {
    call_roll();
    return join();
  }
  door_ = std::make_unique<raft_door>(settings_, disk_, ports_);
  door_->open(now_);
}

void raft_node::tick(milliseconds now) {
  now_ = now;
  if (failure()) return;
  if (roll_) ask_again();
  if (has_joined()) door_->tick(now);
  settle_proofs();
}

void raft_node::receive(std::uint64_t from, std::string_view bytes, milliseconds now) {
  now_ = now;
  const auto letter = read_letter(bytes);
  const bool is_member = from > 0 && from <= settings_.members && from != settings_.id;
  if (failure() || !letter || !is_member) return;
  if (const auto* call = std::get_if<roll_call>(&*letter)) {
    const auto& memory = disk_.memory();
    const bool has_log = memory.image || memory.end_index() > 2;
    return ports_.send(from, write_letter(roll_answer{call->chance, memory.term, has_log}));
  }
  if (const auto* told = std::get_if<roll_answer>(&*letter))
    hear(from, *told);
  else if (has_joined())
    door_->receive(from, *letter, now);
  settle_proofs();
}

void raft_node::propose(std::string command, answer then) {
  if (!has_joined()) return then(agreement::refused, {});
  door_->propose(std::move(command), std::move(then));
  settle_proofs();
}

void raft_node::prove(std::function<void(bool)> then) {
  next_proofs_.push_back(std::move(then));
  settle_proofs();
}

void raft_node::resign(std::uint64_t successor) {
  if (has_joined()) door_->resign(successor);
}

void raft_node::campaign(milliseconds now) {
  now_ = now;
  if (has_joined() && !failure()) door_->campaign(now);
  settle_proofs();
}

caf::expected<void> raft_node::bootstrap(raft_disk& disk, std::uint64_t members) {
  if (!disk.memory().records.empty() || disk.memory().image) return caf::unit;
  if (auto saved = disk.save_vote(1, 0); !saved) return saved;
  return disk.append({first_record(members)});
}

// -- joining --------------------------------------------------------------------------------------

void raft_node::call_roll() {
  roll_.emplace();
  roll_->chance = ports_.random();
  roll_->answered.insert(settings_.id);
  ask_again();
}

void raft_node::ask_again() {
  for (std::uint64_t to = 1; to <= settings_.members; ++to)
    if (!roll_->answered.contains(to)) ports_.send(to, write_letter(roll_call{roll_->chance}));
}

void raft_node::hear(std::uint64_t from, const roll_answer& told) {
  if (!roll_ || told.chance != roll_->chance) return;
  if (has_joined()) {
    if (told.term == roll_->term) roll_->answered.insert(from);
    return;
  }
  roll_->answered.insert(from);
  roll_->term = std::max(roll_->term, told.term);
  roll_->has_log |= told.has_log;
  join();
}

/// This controller may have voted in all terms up to the highest that anybody knows, and may have
/// agreed to records that it does not have now. A record of a later term comes from a leader that
/// was elected without its help, and so has everything.
void raft_node::join() {
  if (roll_->answered.size() < settings_.members) return;
  const auto after = roll_->term + 1;
  const auto& memory = disk_.memory();
  caf::expected<void> written{caf::unit};
  if (roll_->has_log) written = disk_.save_silence(std::max(after, memory.silent_until));
  if (written) written = disk_.save_vote(std::max(after, memory.term), 0);
  if (written) written = disk_.append({first_record(settings_.members)});
  roll_.reset();
  if (!written) {
    failure_ = written.error();
    return;
  }
  door_ = std::make_unique<raft_door>(settings_, disk_, ports_);
  door_->open(now_);
}

// -- proofs ---------------------------------------------------------------------------------------

/// A later leader was elected by a majority, and one of these would have answered with its term.
void raft_node::settle_proofs() {
  if (!has_joined()) {
    if (roll_) return; // they wait until it has joined
  } else if (roll_ && (!leads() || roll_->term != term())) {
    end_roll(false);
  } else if (roll_ && 2 * roll_->answered.size() > settings_.members) {
    end_roll(true);
  }
  if (roll_ || next_proofs_.empty()) return;
  if (!leads()) {
    for (const auto& then : std::exchange(next_proofs_, {}))
      then(false);
    return;
  }
  call_roll();
  roll_->term = term();
  roll_->waiting = std::exchange(next_proofs_, {});
  if (settings_.members == 1) end_roll(true);
}

void raft_node::end_roll(bool is_proved) {
  const auto done = std::move(*roll_);
  roll_.reset();
  for (const auto& then : done.waiting)
    then(is_proved);
}

// -------------------------------------------------------------------------------------------------

bool raft_node::leads() const { return has_joined() && door_->leads(); }
std::uint64_t raft_node::leader() const { return has_joined() ? door_->leader() : 0; }
std::uint64_t raft_node::term() const { return disk_.memory().term; }

const caf::error& raft_node::failure() const {
  return has_joined() && door_->failure() ? door_->failure() : failure_;
}

std::string raft_node::problem() const {
  const auto own = "controller " + std::to_string(settings_.id);
  if (!has_joined() && roll_) {
    std::string missing;
    for (std::uint64_t id = 1; id <= settings_.members; ++id)
      if (!roll_->answered.contains(id))
        missing += (missing.empty() ? "" : ", ") + std::to_string(id);
    return own + " starts with an empty disk, so it must contact all other controllers first; no "
           + "response yet from controller " + missing;
  }
  if (disk_.memory().silent_until > 0)
    return own + " has lost its disk; it rejoins when the others have elected a "
           + "leader without it. If a majority of the controllers have lost their disks, stop all "
             "of them, delete every controllerStorePath, and start them again";
  return {};
}

} // namespace cafmq
