#include "runtime/testing/scenario/report/event_sentence.hpp"

#include <cstdlib>

#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::scenario {

namespace {

/// `: why`, where something is said.
std::string after_colon(const std::string& text) { return text.empty() ? text : ": " + text; }

std::string queue_words(const message_place& place) {
  return "queue " + std::to_string(place.queue) + " of " + place.topic + " on " + place.broker;
}

std::string place_words(const message_place& place) {
  if (place.broker.empty()) return {};
  return " in " + queue_words(place) + " at offset " + std::to_string(place.offset);
}

} // namespace

std::string sentence(const event& what) {
  const auto& who = what.who;
  switch (what.what) {
    case happening::started: return who + " started" + after_colon(what.text);
    case happening::stopped: return who + " stopped" + after_colon(what.text);
    case happening::killed: return who + " was killed" + after_colon(what.text);
    case happening::lost_power: return who + " lost power" + after_colon(what.text);
    case happening::frozen: return who + " was frozen" + after_colon(what.text);
    case happening::thawed: return who + " was thawed" + after_colon(what.text);
    case happening::step_done: return what.text.empty() ? who : what.text;
    case happening::said: return who + after_colon(what.text);
    case happening::sent: return who + " sent message " + what.message;
    case happening::acknowledged:
      return "message " + what.message + " was acknowledged" + place_words(what.place);
    case happening::refused:
      return "message " + what.message + " was refused" + after_colon(what.text);
    case happening::in_doubt:
      return "message " + what.message + " is in doubt" + after_colon(what.text);
    case happening::begun: return who + " began message " + what.message;
    case happening::consumed: return who + " consumed message " + what.message;
    case happening::failed: return who + " failed message " + what.message;
    case happening::took_queue: return who + " took " + queue_words(what.place);
    case happening::gave_queue: return who + " released " + queue_words(what.place);
    case happening::leads: return who + " is the master of " + what.place.broker;
    case happening::follows: return who + " is a slave of " + what.place.broker;
    case happening::stands_in: return who + " is the acting master of " + what.place.broker;
    case happening::overstepped:
      return who + " acknowledged a send, although " + what.text + " is the master of "
             + what.place.broker;
    case happening::copied:
      return who + " has its master's log before position " + std::to_string(what.position);
    case happening::settled:
      return who + " acknowledged offset " + std::to_string(what.place.offset) + " of "
             + queue_words(what.place);
    case happening::returned:
      return who + " confirmed the retry at position " + std::to_string(what.position);
  }
  return who;
}

std::string link_text(const step& what) {
  if (what.who.empty()) return "all links";
  return what.who.front() + (what.one_way ? " → " : " ↔ ") + what.who.back();
}

std::string mark_text(const step& what) {
  std::string who;
  for (const auto& name : what.who)
    who += (who.empty() ? "" : ", ") + name;
  const bool has_length = what.by.count() != 0;
  switch (what.what) {
    case deed::start: return who + " started";
    case deed::stop: return who + " stopped";
    case deed::kill: return who + " killed";
    case deed::freeze: return who + " frozen";
    case deed::thaw: return who + " thawed";
    case deed::power_cut: return who + " lost power";
    case deed::cut: return link_text(what) + " cut";
    case deed::heal: return link_text(what) + " healed";
    case deed::delay: return link_text(what) + (has_length ? " slow" : " fast again");
    case deed::lose: return link_text(what) + (what.amount != 0 ? " lossy" : " lossless again");
    case deed::fill_disk: return who + " disk full";
    case deed::free_disk: return who + " disk freed";
    case deed::slow_disk: return who + (has_length ? " disk slow" : " disk fast again");
    case deed::stall_disk: return who + (has_length ? " disk stalls" : " disk works again");
    case deed::tear_disk: return who + " log torn";
    case deed::damage_disk: return who + " log corrupted";
    case deed::wipe_disk: return who + " disk wiped";
    case deed::move_clock:
      return who + " clock " + (what.by.count() < 0 ? "" : "+") + seconds_text(what.by);
    case deed::promote: return who + " promoted";
    case deed::replay: return who + " reset";
    case deed::create_topic: return what.topic + " created";
    case deed::change_topic: return what.topic + " changed";
    case deed::delete_topic: return what.topic + " deleted";
    default: return to_text(what);
  }
  return who;
}

std::string seconds_text(story_time time) {
  const auto micros = std::llabs(time.count());
  auto fraction = std::to_string(1'000'000 + micros % 1'000'000).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return (time.count() < 0 ? "-" : "") + std::to_string(micros / 1'000'000)
         + (fraction.empty() ? "" : "." + fraction) + " s";
}

std::string moment_text(story_time at) {
  return seconds_text(std::chrono::round<std::chrono::milliseconds>(at));
}

std::string length_text(story_time length) {
  return seconds_text(std::chrono::ceil<std::chrono::milliseconds>(length));
}

} // namespace cafmq::scenario
