#pragma once

#include "runtime/admin/admin.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq {

/// For a request that only nodes and operators may send, and that is no part of the public API.
template <class Reply, class Request>
result<Reply> ask_as_node(admin& cluster, const broker_info& broker, const Request& request) {
  return result_of([&] { return requests_of(cluster).ask_broker<Reply>(broker, request); });
}

} // namespace cafmq
