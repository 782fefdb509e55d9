#include "runtime/testing/scenario/step_table.hpp"

#include <cassert>

namespace cafmq::scenario {

namespace {

using about = step_object;
using trait = step_trait;
constexpr step_form all_step_forms[] = {
  {deed::start, "start", about::processes, "", "{who} {is} started", trait::keeps_liveness},
  {deed::stop, "stop", about::processes, "", "{who} {is} stopped", trait::keeps_liveness,
   deed::start},
  {deed::kill, "kill", about::processes, "", "{who} {is} killed", trait::keeps_liveness,
   deed::start},
  {deed::freeze, "freeze", about::processes, "", "{who} {is} frozen", trait::keeps_liveness,
   deed::thaw},
  {deed::thaw, "thaw", about::processes, "", "{who} {is} thawed", trait::keeps_liveness},
  {deed::power_cut, "powerCut", about::disks, "", "the power of {who} is cut",
   trait::virtual_only | trait::keeps_liveness, deed::start},
  {deed::isolate, "isolate", about::processes, "", "{who} {is} isolated", trait::keeps_liveness,
   deed::heal},
  {deed::cut, "cut", about::links, "", "{who} {is} cut", trait::keeps_liveness, deed::heal},
  {deed::heal, "heal", about::links, "", "{who} {is} healed", trait::keeps_liveness},
  {deed::delay, "delay", about::links, "by", "{who} {is} delayed by {amount}",
   trait::keeps_liveness, deed::heal},
  {deed::lose, "lose", about::links, "percent", "{who} {is} losing {amount} of the packets",
   trait::keeps_liveness, deed::heal},
  {deed::fill_disk, "fillDisk", about::disks, "", "the disk of {who} is full",
   trait::virtual_only | trait::keeps_liveness, deed::free_disk},
  {deed::free_disk, "freeDisk", about::disks, "", "the disk of {who} is freed",
   trait::virtual_only | trait::keeps_liveness},
  {deed::fail_tier, "failTier", about::brokers, "percent",
   "{amount} of the requests of {who} to the tier fail", trait::virtual_only, deed::fail_tier},
  {deed::slow_tier, "slowTier", about::brokers, "by",
   "each request of {who} to the tier takes up to {amount} more", trait::virtual_only,
   deed::slow_tier},
  {deed::misplace_tier, "misplaceTier", about::brokers, "location",
   "the tier of {who} gets the location {amount}", trait::virtual_only | trait::needs_tier},
  {deed::lose_object, "loseObject", about::brokers, "object",
   "the tier of {who} loses one {amount} object", trait::virtual_only | trait::needs_tier},
  {deed::corrupt_object, "corruptObject", about::brokers, "object",
   "the tier of {who} corrupts one {amount} object", trait::virtual_only | trait::needs_tier},
  {deed::run_copy, "runCopy", about::brokers, "", "a copy of {who} runs beside it",
   trait::virtual_only | trait::needs_tier},
  {deed::mistype_retention, "mistypeRetention", about::topic, "by",
   "{who} gets a retention of {amount} for a while", trait::virtual_only | trait::needs_tier,
   deed::mistype_retention},
  {deed::slow_disk, "slowDisk", about::disks, "by", "each sync of {who} takes {amount} more",
   trait::virtual_only, deed::slow_disk},
  {deed::stall_disk, "stallDisk", about::disks, "by", "each write of {who} blocks for {amount}",
   trait::virtual_only | trait::keeps_liveness, deed::stall_disk},
  {deed::tear_disk, "tearDisk", about::brokers, "bytes", "the log of {who} loses its last {amount}",
   trait::needs_stopped_node},
  {deed::damage_disk, "damageDisk", about::brokers, "messages",
   "the disk of {who} corrupts {amount}"},
  {deed::wipe_disk, "wipeDisk", about::disks, "", "the disk of {who} is wiped",
   trait::needs_stopped_node | trait::keeps_liveness},
  {deed::move_clock, "moveClock", about::processes, "by", "the clock of {who} jumps by {amount}",
   trait::virtual_only | trait::keeps_liveness},
  {deed::promote, "promote", about::brokers, "", "{who} is promoted",
   trait::needs_controllers | trait::keeps_liveness},
  {deed::replay, "replay", about::groups, "", "{who} {is} reset to the first messages"},
  {deed::create_topic, "createTopic", about::topic, "queues", "{who} is created with {amount}"},
  {deed::change_topic, "changeTopic", about::topic, "queues", "{who} gets {amount}"},
  {deed::delete_topic, "deleteTopic", about::topic, "", "{who} is deleted"},
  {deed::lose_response, "loseResponse", about::processes, "", "the next response to {who} is lost",
   trait::virtual_only},
  {deed::set_lane, "setLane", about::groups, "percent", "the lane {who} gets {amount}", trait::none,
   deed::close_lane},
  {deed::close_lane, "closeLane", about::groups, "", "the lane {who} is closed"},
  {deed::pause, "pause", about::groups, "", "{who} is paused", trait::none, deed::resume},
  {deed::resume, "resume", about::groups, "", "{who} is resumed"},
  {deed::limit, "limit", about::groups, "rate", "{who} gets a limit of {amount}", trait::none,
   deed::limit},
  {deed::skip, "skip", about::time, "", "{who} pass", trait::virtual_only | trait::long_running},
  {deed::configure, "configure", about::brokers, "settings", "{who} is configured with {amount}",
   trait::long_running},
  {deed::join_controllers, "joinControllers", about::brokers, "",
   "{who} is configured to use the controllers", trait::long_running | trait::needs_controllers},
  {deed::switch_mode, "switch", about::groups, "pops", "{who} is switched to {amount}",
   trait::long_running},
  {deed::resend, "resend", about::groups, "", "the dead letters of {who} are resent",
   trait::long_running},
  {deed::recall, "recall", about::producers, "", "timed messages of {who} are recalled",
   trait::long_running},
  {deed::set, "set", about::brokers, "settings", "{who} gets {amount} while it runs",
   trait::long_running},
  {deed::retain, "retain", about::topic, "by", "{who} gets a retention of {amount}",
   trait::long_running},
  {deed::drain, "drain", about::brokers, "", "{who} is drained", trait::long_running,
   deed::cancel_drain},
  {deed::cancel_drain, "cancelDrain", about::brokers, "", "the drain of {who} is cancelled",
   trait::long_running},
  {deed::set_controllers, "setControllers", about::disks, "", "the controllers become {who}",
   trait::long_running | trait::needs_controllers},
  {deed::promote_site, "promoteSite", about::brokers, "", "the site of {who} is promoted",
   trait::long_running},
  {deed::force_site, "forceSite", about::brokers, "", "the site of {who} is promoted by force",
   trait::long_running},
  {deed::force_master, "forceMaster", about::brokers, "", "a master is forced for {who}",
   trait::long_running},
  {deed::back_up, "backUp", about::disks, "", "the disk of {who} is backed up",
   trait::long_running | trait::needs_stopped_node},
  {deed::restore, "restore", about::disks, "", "the disk of {who} is restored",
   trait::long_running | trait::needs_stopped_node},
  {deed::delete_file, "deleteFile", about::brokers, "file", "{amount} of {who} is deleted",
   trait::long_running | trait::needs_stopped_node | trait::damages_file},
  {deed::empty_file, "emptyFile", about::brokers, "file", "{amount} of {who} is emptied",
   trait::long_running | trait::needs_stopped_node | trait::damages_file},
  {deed::truncate_file, "truncateFile", about::brokers, "file", "{amount} of {who} is truncated",
   trait::long_running | trait::needs_stopped_node | trait::damages_file},
  {deed::revert_file, "revertFile", about::brokers, "file", "{amount} of {who} is reverted",
   trait::long_running | trait::needs_stopped_node | trait::damages_file},
};

} // namespace

const std::vector<step_form>& step_forms() {
  static const std::vector<step_form> forms{std::begin(all_step_forms), std::end(all_step_forms)};
  return forms;
}

const step_form& form_of(deed what) {
  const auto& form = step_forms().at(static_cast<std::size_t>(what));
  assert(form.what == what);
  return form;
}

} // namespace cafmq::scenario
