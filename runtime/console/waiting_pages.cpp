#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/console/list_pages.hpp"

// Half messages that wait for the end of their transaction.

namespace cafmq::web {

namespace {

/// A user who may not read its topic sees neither keys nor body.
std::string transaction_row(const page_request& request, waiting_transaction one) {
  if (one.message.store_size() > 0 && !request.may_read(one.message)) one.message = {};
  auto row = json_of(one);
  if (one.message.store_size() > 0)
    row.insert(row.size() - 1, ",\"body\":" + json_text(beginning_of(one.message)));
  return row;
}

/// One page of the open or the parked ones.
std::string show_transactions(page_ground& ground, const page_request& request) {
  const administration::transaction_query query{request.field_or("parked", "") == "true",
                                                request.field_or("after", ""), interactive_page};
  std::vector<std::string> rows;
  const auto found = value_of(result_of([&] {
    return administration::visit_transactions(
      requests_of(ground.watch.cluster()), query,
      [&](const waiting_transaction& one) { rows.push_back(transaction_row(request, one)); });
  }));
  return page_line(found.end, rows).number("total", found.total).str();
}

} // namespace

std::vector<page> waiting_pages() { return {{"transactions", show_transactions}}; }

} // namespace cafmq::web
