#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/config_fault.hpp"
#include "config/rocketmq/context.hpp"
#include "messages/transactions.hpp"

namespace cafmq::rocketmq {

/// The keys of an Apache file while they are translated: it reads values by Apache's rules
/// (MixAll.properties2Object), and gathers the resulting settings, faults and notes.
///
/// Apache ignores a number or name that it cannot parse, and takes each boolean but `true` for
/// false. Such a value gets a note. It is a fault if the key is about data, durability or access,
/// and the line seems to say something else than what Apache makes of it.
class apache_file {
public:
  apache_file(std::string_view text, std::string name, const context& machine);

  /// Takes `--set` arguments as if they were lines of the file. `section`: that of the role.
  void add_overrides(const std::vector<std::string>& overrides, std::string_view section);
  /// Adds a key from another place, unless the file has it.
  void add_fallback(const std::string& key, const std::string& value, const std::string& where);

  const std::string& name() const { return name_; }
  bool has(const std::string& key) const { return entries_.contains(key); }
  bool is_override(const std::string& key) const;
  std::vector<std::string> keys() const;
  /// The keys that none of the following functions was asked for.
  std::vector<std::string> unread_keys() const;

  /// Empty if it is missing.
  std::string text(const std::string& key);
  bool flag(const std::string& key, bool usual = false);
  std::int64_t number(const std::string& key, std::int64_t usual);
  std::string choice(const std::string& key, const std::vector<std::string>& choices,
                     const std::string& usual);

  /// An environment variable, or a `-D` option in those from which Apache's scripts take them.
  std::string variable(const std::string& variable_name) const;
  std::string system_property(const std::string& key) const;
  const std::map<std::string, std::string>& system_properties() const { return system_; }
  /// Java's user.home.
  std::string home() const;

  /// Sets our key `path`. Its faults will name the line of `key`, or of its own key without one.
  void set(const std::string& path, const std::string& value, const std::string& key = "");
  /// A `--set` of this key is translated, and not passed on as it is.
  void translate_override(const std::string& key) { translated_.insert(key); }
  void refuse(const std::string& key, std::string sentence);
  void note(const std::string& key, std::string sentence);

  /// `path=value` for the reader of settings, with the remaining overrides last.
  std::vector<std::string> arguments() const;
  /// Where the value of our key `path` came from.
  std::string origin_of(const std::string& path) const;
  const std::vector<config_fault>& faults() const { return faults_; }
  const std::vector<config_fault>& notes() const { return notes_; }

  const context& around;

private:
  struct entry {
    std::string value;
    std::string where;
    bool is_read = false;
  };
  struct setting {
    std::string value;
    std::string where;
  };

  void add_lines(std::string_view text);
  const std::string* read(const std::string& key);
  std::string where(const std::string& key) const;
  void report_misread(const std::string& key, const std::string& effective, bool is_harmless);

  std::string name_;
  std::map<std::string, entry> entries_;
  std::map<std::string, std::string> system_;
  std::vector<std::pair<std::string, std::string>> overrides_; ///< key, and the whole argument
  std::set<std::string> translated_;
  std::map<std::string, setting> settings_;
  std::vector<config_fault> faults_, notes_;
};

/// As Java's String.trim.
std::string trimmed(std::string_view text);
std::string lower_case(std::string_view text);
/// The trimmed parts that are not empty.
std::vector<std::string> split_list(std::string_view text, char separator);
std::string joined(const std::vector<std::string>& parts, std::string_view separator);

} // namespace cafmq::rocketmq
