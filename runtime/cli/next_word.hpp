#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/cli/command.hpp"

namespace cafmq::program {

/// What may stand at the end of a half-typed command line.
struct next_word {
  enum class kind : std::uint8_t {
    listed, ///< one of `choices`
    file,
    folder,
    setting, ///< a key of the configuration, and its value
    topic,   ///< of the running cluster; likewise below
    group,
    broker,
    cluster,
  };
  struct choice {
    std::string word;
    std::string meaning{};
  };

  kind what = kind::listed;
  std::vector<choice> choices{};
  std::string typed{};       ///< how the word begins
  std::string before{};      ///< what the shell takes for a part of the word: `--mode=`
  bool asks_cluster = false; ///< the command is a client of a cluster, which `client` names
  client_options client{};
};

/// `words` are those after the program's name; the last one is not finished, and may be empty.
next_word find_next_word(const CLI::App& program, const std::vector<std::string>& words);

/// Answers a completion script of a shell: a line `words`, `files` or `folders`, then each choice
/// with its meaning after a tab. Says nothing when no cluster answers within a second.
exit_code print_next_words(const CLI::App& program, const std::vector<std::string>& words);

} // namespace cafmq::program
