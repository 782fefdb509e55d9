#pragma once

#include <string>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// What happened, for people: `broker-a was killed`, without the time.
std::string sentence(const event& what);

/// What a step does in two or three words, for a mark in a picture: `broker-a disk full`.
std::string mark_text(const step& what);

/// The links that a step is about: `shop ↔ broker-a`, or `all links`.
std::string link_text(const step& what);

/// A moment or a length of time in seconds, as exact as it is: `1.5 s`, `0.000417 s`.
std::string seconds_text(story_time time);

/// A moment to the millisecond, as in the account of a run: `1.234 s`.
std::string moment_text(story_time at);

/// A measured length of time in milliseconds, rounded up: what is longer than a limit also looks
/// longer.
std::string length_text(story_time length);

} // namespace cafmq::scenario
