#include "runtime/testing/scenario/judge/run_summary.hpp"

#include <algorithm>

#include "runtime/testing/scenario/judge/program_checks.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

/// Messages are numbered as they were sent. Only the first copy and the first delivery count.
std::int64_t count_reordered(const evidence& seen) {
  std::set<std::int32_t> overtaken;
  const auto note = [&](std::int32_t& newest, std::int32_t message) {
    if (message < newest) overtaken.insert(message);
    newest = std::max(newest, message);
  };
  for (const auto& queue : seen.queues) {
    std::map<std::int32_t, std::int32_t> newest; // by producer
    std::set<std::int32_t> known;
    for (const auto number : queue.held)
      if (number >= 0 && !seen.message(number).waits() && known.insert(number).second)
        note(newest[seen.message(number).sender], number);
  }
  std::map<std::tuple<std::int32_t, std::int32_t, std::string>, std::int32_t> newest;
  std::set<std::pair<std::int32_t, std::int32_t>> known;
  for (const auto& one : seen.events) {
    const auto client = static_cast<std::size_t>(one.process);
    if (one.what != happening::begun || one.message == unknown || client >= seen.audience_of.size())
      continue;
    const auto* consumer = std::get_if<member_role>(&seen.of.clients[client].does);
    const auto& message = seen.message(one.message);
    const auto& producer = seen.role_of(message);
    const auto group = seen.audience_of[client];
    const auto* observed = message.observed;
    if (consumer != nullptr && consumer->in_order
        && (observed != nullptr ? !observed->order_key.empty() : producer.in_order)
        && known.emplace(group, one.message).second)
      note(newest[{group, message.sender,
                   observed != nullptr ? observed->order_key
                                       : message_group_of(producer, number_of(message.name))}],
           one.message);
  }
  return std::ssize(overtaken);
}

} // namespace

run_summary summary_of(const story& of, const chronicle& run,
                       const std::vector<verdict>& verdicts) {
  const evidence seen{of, run};
  run_summary result{.lost = std::ssize(lost_messages(verdicts)),
                     .reordered = count_reordered(seen)};
  for (const auto& group : seen.audiences)
    for (const auto& one : group.deliveries)
      result.repeated += std::max(0, one.tries - 1 - one.failures);
  for (const auto& client : of.clients) {
    if (!std::holds_alternative<sender_role>(client.does)) continue;
    if (observed_client_of(run, client.name) != nullptr) {
      result.has_failed_sends = false;
      continue;
    }
    const auto number = seen.processes.find(client.name);
    const auto length = longest_pause(seen, number).length;
    result.failed_sends += failed_sends(seen, number);
    result.pauses[client.name] = length;
  }
  if (run.observed)
    for (const auto& [program, pause] : run.observed->pauses)
      result.pauses[program] = pause.length;
  for (const auto& [producer, length] : result.pauses)
    result.longest_pause = std::max(result.longest_pause, length);
  const bool is_measured = why_unmeasured(of, run).empty() && !seen.messages.empty();
  result.has_sends = is_measured && !result.pauses.empty();
  result.has_deliveries = is_measured && !seen.audiences.empty();
  result.has_failed_sends &= result.has_sends;
  return result;
}

std::set<std::string> lost_messages(const std::vector<verdict>& verdicts) {
  std::set<std::string> lost;
  for (const auto& one : verdicts)
    lost.insert(one.lost.begin(), one.lost.end());
  return lost;
}

std::int64_t failed_sends(const evidence& seen, std::int32_t sender) {
  std::set<std::int32_t> failed;
  for (const auto* event : seen.events_of[static_cast<std::size_t>(sender)])
    if (event->what == happening::sent && event->message != unknown)
      if (const auto& one = seen.message(event->message);
          one.sender == sender
          && (one.outcome == send_outcome::refused || one.outcome == send_outcome::in_doubt))
        failed.insert(event->message);
  const auto& role = std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(sender)].does);
  const auto batch = std::max(role.batch, 1);
  return (std::ssize(failed) + batch - 1) / batch;
}

send_pause longest_pause(const evidence& seen, std::int32_t sender) {
  constexpr story_time nothing{-1};
  story_time since = nothing; ///< the last acknowledgement, or the first send behind it
  story_time from{0};
  story_time longest{0};
  std::set<std::int32_t> in_flight; // a producer may report each attempt
  const auto end_pause = [&](story_time at) {
    if (since != nothing && at - since > longest) {
      longest = at - since;
      from = since;
    }
  };
  for (const auto* own : seen.events_of[static_cast<std::size_t>(sender)]) {
    const auto& event = *own;
    if (event.what <= happening::thawed) {
      if (event.what != happening::started && event.what != happening::thawed) end_pause(event.at);
      since = nothing;
      in_flight.clear();
    } else if (event.what == happening::sent) {
      in_flight.insert(event.message);
      if (since == nothing) since = event.at;
    } else if (event.what == happening::acknowledged) {
      end_pause(event.at);
      in_flight.erase(event.message);
      since = in_flight.empty() ? nothing : event.at;
    } else if (event.what == happening::refused || event.what == happening::in_doubt) {
      in_flight.erase(event.message);
    }
  }
  end_pause(std::max(seen.run.ended, since));
  return {from, longest};
}

std::vector<failed_step> failed_steps(const story& of, const chronicle& run) {
  std::vector<failed_step> result;
  std::vector<bool> is_reached(of.steps.size());
  for (const auto& one : run.events) {
    const auto index = static_cast<std::size_t>(one.step);
    const bool is_known = index < of.steps.size();
    if (is_known) is_reached[index] = true;
    if (reports_failed_step(one))
      result.push_back({one.at, is_known ? of.steps[index].line : 0, one.text});
  }
  for (std::size_t i = 0; i < of.steps.size(); ++i) {
    const auto& one = of.steps[i];
    const auto loses_it = [&](const event& it) {
      return it.at >= one.at && it.text == lost_response_text
             && std::ranges::count(one.who, it.who) > 0;
    };
    if ((one.point && !is_reached[i])
        || (one.what == deed::lose_response && std::ranges::none_of(run.events, loses_it)))
      result.push_back({one.at, one.line, to_text(one) + ", but: its moment never came"});
  }
  return result;
}

} // namespace cafmq::scenario
