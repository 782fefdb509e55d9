#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace cafmq::web {

/// What somebody may do with the pages.
enum class role : unsigned char {
  none,
  viewer,   ///< look at everything, messages included
  operator_ ///< change it, too
};

/// The users of the console, from a file with a line each: `name:role:hash`, the hash as
/// `openssl passwd -6` writes it. Lines that begin with # are for people. Any thread may ask.
class user_list {
public:
  /// Returns what is wrong with the text, a sentence each; its other lines count.
  std::vector<std::string> read(const std::string& text);

  /// `authorization` is that header of a request, with the scheme Basic.
  role role_of(const std::string& authorization);

  /// Whether the file has this user with another password.
  bool has_other_password(const std::string& name, const std::string& password);

private:
  struct user {
    role what = role::none;
    std::string hash;
  };

  /// Passwords are compared one at a time, so that guessing takes one core at most.
  std::mutex comparing_mutex_;
  std::mutex mutex_;
  std::map<std::string, user, std::less<>> users_;
  /// To compare a secret takes milliseconds, and pages ask every second.
  std::map<std::string, role> known_;
  int reading_ = 0; ///< how often the file was read
};

/// The user that such a header names, whether there is one or not; empty: none.
std::string name_in(std::string_view authorization);
std::string password_in(std::string_view authorization);

/// Base64 (RFC 4648); empty where it is none.
std::string decode_base64(std::string_view text);

} // namespace cafmq::web
