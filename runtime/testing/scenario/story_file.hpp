#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/config_fault.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

struct read_story_result {
  story what;
  std::vector<config_fault> faults; ///< all that are found, by line; with any the story is useless
};

/// Reads a scenario file. Paths in it are relative to `file`. Each fault names the line, the key,
/// and the nearest known key or name.
read_story_result read_story(std::string_view text, const std::string& file);

/// The file for a story, as a person would write it: defaults are left out, one step a line. Read
/// again it is the same story.
std::string write_story(const story& what);

/// A step in words, for timelines: `broker-a is killed`.
std::string to_text(const step& what);

/// `1500ms`: a whole number of the largest unit.
std::string to_text(story_time time);
/// nullopt: it is not a whole number of us, ms, s, m, h or d, or it is longer than 100,000 h.
std::optional<story_time> parse_duration(std::string_view text);

} // namespace cafmq::scenario
