#include "actors/gateway/remoting/gathered_sends.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::gateway {

namespace {

constexpr std::size_t run_bytes_max = 64 * 1024;
/// A client that sends to many queues at once does not make us look through all of them.
constexpr std::ptrdiff_t runs_looked_at = 16;

bool go_together(const send_batch& one, const send_batch& other) {
  return one.queue == other.queue && one.wait_store == other.wait_store && one.topic == other.topic
         && one.producer_group == other.producer_group;
}

} // namespace

std::vector<gathered_sends::run> gathered_sends::run::split() const {
  std::vector<run> result;
  const auto* from = batch.drafts.data();
  for (const auto& one : members) {
    run alone{batch, {one}, {from, from + one.bytes}};
    alone.batch.count = one.count;
    result.push_back(std::move(alone));
    from += one.bytes;
  }
  return result;
}

void gathered_sends::add(send_batch batch, byte_block::bytes drafts, sent_messages sent,
                         const remoting::answer_slip& to) {
  member one{to, std::move(sent), batch.count, drafts.size()};
  const auto end = runs_.size() > runs_looked_at ? runs_.rbegin() + runs_looked_at : runs_.rend();
  const auto same = std::find_if(runs_.rbegin(), end,
                                 [&](const run& known) { return go_together(known.batch, batch); });
  if (same == end || same->drafts.size() + drafts.size() > run_bytes_max) {
    runs_.push_back({std::move(batch), {}, std::move(drafts)});
    runs_.back().members.push_back(std::move(one));
    return;
  }
  same->batch.count += one.count;
  same->members.push_back(std::move(one));
  same->drafts.insert(same->drafts.end(), drafts.begin(), drafts.end());
}

} // namespace cafmq::gateway
