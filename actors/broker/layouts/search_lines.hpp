#pragma once

#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "messages/send_receipt.hpp"

namespace cafmq {

/// Whether another broker has a copy of this message, or has stored or refused it.
inline bool is_settled(const stored_message& found) {
  return found.repeat != repeat_kind::none || found.store_timestamp != 0 || found.problem != 0;
}

/// A copy counts for more than a failure.
inline void merge_finding(stored_message& known, const stored_message& other) {
  if (is_settled(other) && (!is_settled(known) || (known.problem != 0 && other.problem == 0)))
    known = other;
}

/// The searches of a line run side by side, and end in their order, so that sends keep theirs.
template <class Line, class Search>
class search_lines {
public:
  void add(const Line& line, std::shared_ptr<Search> one) {
    lines_[line].push_back(std::move(one));
  }
  bool contains(const Line& line) const { return lines_.contains(line); }

  template <class Visit>
  void for_each(const Line& line, Visit visit) const {
    if (const auto found = lines_.find(line); found != lines_.end())
      for (const auto& one : found->second)
        visit(*one);
  }

  /// Passes the first ones to `end` while they are done. That can begin and end other searches.
  template <class End>
  void end_done(const Line& line, End end) {
    for (auto found = lines_.find(line); found != lines_.end() && found->second.front()->is_done();
         found = lines_.find(line)) {
      const auto first = std::move(found->second.front());
      found->second.pop_front();
      if (found->second.empty()) lines_.erase(found);
      end(first);
    }
  }

private:
  std::map<Line, std::deque<std::shared_ptr<Search>>> lines_; ///< none is empty
};

} // namespace cafmq
