#include "runtime/cli/next_word.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <map>

namespace cafmq::program {

namespace {

bool takes_value(const CLI::Option& option) { return option.get_items_expected_max() > 0; }

std::string long_name(const CLI::Option& option) {
  return option.get_lnames().empty() ? "" : "--" + option.get_lnames().front();
}

/// What a line says up to its last word.
class typed_line {
public:
  explicit typed_line(const CLI::App& program) : command_(&program) {}

  void read(const std::string& word) {
    if (awaits_value_ != nullptr) {
      values_.emplace(long_name(*awaits_value_), word);
      awaits_value_ = nullptr;
    } else if (word.size() > 1 && word.front() == '-') {
      read_option(word);
    } else if (const auto* next = subcommand(word)) {
      command_ = next;
      used_.clear();
    } else {
      ++positionals_;
    }
  }

  const CLI::App& command() const { return *command_; }

  /// The option whose value comes next; null when none is open.
  const CLI::Option* open_option() const { return awaits_value_; }

  /// What stands without a name in this place; null when nothing does.
  const CLI::Option* next_positional() const {
    const auto all = command_->get_options([](const auto* x) { return x->get_positional(); });
    return positionals_ < all.size() ? all[positionals_] : nullptr;
  }

  /// Options that make sense beside those that are there.
  std::vector<const CLI::Option*> possible_options() const {
    return command_->get_options([this](const CLI::Option* option) {
      const bool is_repeatable = option->get_items_expected_max() > 1;
      const auto excluded = option->get_excludes();
      return !long_name(*option).empty() && !option->get_group().empty()
             && option != command_->get_help_all_ptr() && (is_repeatable || !is_used(option))
             && std::ranges::none_of(excluded, [this](auto x) { return is_used(x); });
    });
  }

  /// The cluster that the line is about.
  client_options client() const {
    client_options options;
    if (values_.contains("--name-server"))
      options.name_servers = values_.find("--name-server")->second;
    if (values_.contains("--config")) options.config_file = values_.find("--config")->second;
    return options;
  }

private:
  bool is_used(const CLI::Option* option) const { return std::ranges::count(used_, option) > 0; }

  const CLI::App* subcommand(const std::string& word) const {
    const auto found = command_->get_subcommands(
      [&](const CLI::App* x) { return x->check_name(word) && !x->get_group().empty(); });
    return found.empty() ? nullptr : found.front();
  }

  void read_option(const std::string& word) {
    const auto equals = word.find('=');
    const auto* option = command_->get_option_no_throw(word.substr(0, equals));
    if (option == nullptr) return;
    used_.push_back(option);
    if (!takes_value(*option)) return;
    if (equals == std::string::npos)
      awaits_value_ = option;
    else
      values_.emplace(long_name(*option), word.substr(equals + 1));
  }

  const CLI::App* command_;
  const CLI::Option* awaits_value_ = nullptr;
  std::size_t positionals_ = 0;
  std::vector<const CLI::Option*> used_;
  std::multimap<std::string, std::string> values_;
};

/// The words in `TEXT:{sync,async}` or `first|last|TIME`, where capitals stand for any text.
std::vector<next_word::choice> words_of_type(const std::string& type) {
  const auto open = type.find('{');
  const bool is_set = open != std::string::npos;
  std::vector<next_word::choice> result;
  std::string word;
  const auto finish = [&] {
    const bool is_word =
      std::ranges::none_of(word, [](unsigned char c) { return std::isupper(c); });
    if (!word.empty() && is_word) result.push_back({word});
    word.clear();
  };
  if (!is_set && type.find('|') == std::string::npos) return result;
  for (const char c : is_set ? type.substr(open + 1, type.find('}') - open - 1) : type)
    if (c == (is_set ? ',' : '|'))
      finish();
    else
      word += c;
  finish();
  return result;
}

/// What kind of word an option or a positional takes.
next_word::kind kind_of(const CLI::Option& option) {
  using enum next_word::kind;
  const auto type = option.get_type_name();
  const auto name = option.get_positional() ? option.get_name(true) : long_name(option);
  const auto is = [&](std::initializer_list<const char*> words) {
    return std::ranges::any_of(words, [&](const char* x) { return name == x || type == x; });
  };
  if (is({"FILE", "FOLDER-OR-FILE"})) return file;
  if (is({"DIR", "TEXT:DIR"})) return folder;
  if (is({"KEY=VALUE"})) return setting;
  if (is({"TOPIC", "--topic"})) return topic;
  if (is({"GROUP", "--group"})) return group;
  if (is({"BROKER", "BROKER-NAME", "--broker"})) return broker;
  if (is({"--cluster"})) return cluster;
  return listed;
}

void add_value_of(const CLI::Option& option, next_word& next) {
  next.what = kind_of(option);
  if (next.what == next_word::kind::listed) next.choices = words_of_type(option.get_type_name());
}

} // namespace

next_word find_next_word(const CLI::App& program, const std::vector<std::string>& words) {
  typed_line line{program};
  next_word next;
  if (words.empty()) return next;
  for (auto word = words.begin(); word != words.end() - 1; ++word)
    line.read(*word);
  next.typed = words.back();
  next.client = line.client();
  // Commands that read a node's configuration have --name-server too, as mqbroker has -n.
  next.asks_cluster = line.command().get_option_no_throw("--name-server") != nullptr
                      && line.command().get_option_no_throw("--role") == nullptr;

  const auto equals = next.typed.find('=');
  if (line.open_option() != nullptr) {
    add_value_of(*line.open_option(), next);
  } else if (next.typed.starts_with("--") && equals != std::string::npos) {
    const auto* option = line.command().get_option_no_throw(next.typed.substr(0, equals));
    if (option == nullptr || !takes_value(*option)) return next;
    next.before = next.typed.substr(0, equals + 1);
    next.typed.erase(0, equals + 1);
    add_value_of(*option, next);
  } else if (next.typed.starts_with("-")) {
    for (const auto* option : line.possible_options())
      next.choices.push_back({long_name(*option), option->get_description()});
  } else if (const auto* positional = line.next_positional()) {
    add_value_of(*positional, next);
  } else {
    for (const auto* command :
         line.command().get_subcommands([](const auto* x) { return !x->get_group().empty(); }))
      next.choices.push_back({command->get_name(), command->get_description()});
  }
  return next;
}

} // namespace cafmq::program
