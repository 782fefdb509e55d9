#pragma once

#include <cstdint>
#include <string_view>

// Each role has a table with one row for each request that users may send. Its interface,
// authorization, and both ends of the remoting protocol follow from it.
// docs/internals/admin-requests.md has the steps for a new row.

namespace cafmq {

enum class request_receiver : std::uint8_t {
  broker,
  controller, ///< over the remoting protocol, a broker authorizes the request and relays it
  name_server,
  broker_or_controller, ///< a broker relays it if the frame names a controller
};

enum class request_handling : std::uint8_t {
  plain,
  large,   ///< the response can be large, so a remoting connection limits how many are open
  audited, ///< a change, which `change_text` names in the audit log
};

/// Who may send a request. The native protocol admits only nodes and operators, who may send all.
enum class request_senders : std::uint8_t {
  users,  ///< with the row's permission
  anyone, ///< only for name servers: it needs no user
};

/// The row of a request, at compile time. It is empty for other types.
template <class Request>
struct request_traits {};

struct no_response;

template <class... Requests>
struct request_list {};

namespace detail {
template <class Ignored, class... Requests>
using list_without_first = request_list<Requests...>;
} // namespace detail

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
/// A row is `X(request, response, receiver, handling, senders, permission)`. The permission is an
/// expression of the request `x`, with the functions of actors/security/authorization.cpp.
#define CAFMQ_REQUEST_TRAITS(name, reply, to, how, from, permission)                               \
  struct name;                                                                                     \
  struct reply;                                                                                    \
  template <>                                                                                      \
  struct request_traits<name> {                                                                    \
    using response = reply;                                                                        \
    static constexpr auto receiver = request_receiver::to;                                         \
    static constexpr auto handling = request_handling::how;                                        \
    static constexpr auto senders = request_senders::from;                                         \
    static constexpr bool needs_super_user = std::string_view{#permission} == "super_user()";      \
  };
#define CAFMQ_LISTED_REQUEST(name, ...) , name
#define CAFMQ_REQUEST_LIST(table) detail::list_without_first<void table(CAFMQ_LISTED_REQUEST)>
// NOLINTEND(bugprone-macro-parentheses)

} // namespace cafmq
