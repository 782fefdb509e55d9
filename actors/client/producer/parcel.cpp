#include "actors/client/producer/parcel.hpp"

#include "messages/append_bytes.hpp"

namespace cafmq {

std::vector<parcel> parcel::split(std::size_t longest) && {
  std::vector<parcel> runs;
  if (open == sends.size() && open <= longest) {
    runs.push_back(std::move(*this));
    return runs;
  }
  byte_block::bytes records;
  std::vector<outgoing> run;
  auto end_run = [&] {
    if (run.empty()) return;
    auto& made = runs.emplace_back(byte_block{std::exchange(records, {})}, std::exchange(run, {}));
    made.number = number;
    made.lost_at = lost_at;
    made.is_pinned = is_pinned;
  };
  auto rest = drafts.span();
  for (auto& send : sends) {
    const auto own = rest.first(send.bytes);
    rest = rest.subspan(own.size());
    if (send.gone || run.size() == longest) end_run();
    if (send.gone) continue;
    append_bytes(records, own);
    run.push_back(std::move(send));
  }
  end_run();
  return runs;
}

} // namespace cafmq
