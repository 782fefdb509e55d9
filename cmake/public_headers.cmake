# CafMQ's own files include each other as "messages/message.hpp". Other projects have folders with such names, too, so
# programs get copies that all lie below cafmq/ and include each other as <cafmq/...>.

# What programs include by name: <cafmq/producer.hpp>. What these include in turn keeps its folder:
# <cafmq/messages/ids.hpp>.
set(public_headers
  runtime/admin/admin.hpp
  runtime/admin/compacted_topic.hpp
  runtime/client/client.hpp
  runtime/client/client_callbacks.hpp
  runtime/client/client_settings.hpp
  runtime/client/consumed_queue_state.hpp
  runtime/client/producer.hpp
  runtime/client/pull_consumer.hpp
  runtime/client/push_consumer.hpp
  runtime/client/result.hpp
  runtime/client/simple_consumer.hpp
  runtime/node/node.hpp
  runtime/testing/scenario/test_cluster.hpp
  actors/support/log.hpp
  config/client_config.hpp
  config/node_config.hpp
  config/version.hpp
  messages/batch_messages.hpp
  messages/client_events.hpp
  messages/errc.hpp
  messages/message.hpp
  messages/received_message.hpp
  messages/send_result.hpp
  messages/topic.hpp
  # for programs with an actor system of their own
  runtime/client/actor_client.hpp
  actors/client/routing/client_actor.hpp
  actors/client/consumer/consumer_actor.hpp
  actors/client/producer/producer_actor.hpp
  actors/client/simple_consumer/simple_consumer_actor.hpp
  runtime/net/connector_actor.hpp
  messages/errors.hpp
  messages/handles.hpp
  messages/register_messages.hpp
  messages/type_ids.hpp)

# Installed paths never change. These headers have moved in the repository since they were first installed:
# "start of the path here=start of the installed path".
set(moved_headers
  actors/client/consumer/=actors/consumer/
  actors/client/producer/=actors/producer/
  actors/client/client_news.hpp=actors/client_news.hpp
  actors/support/ports.hpp=actors/ports.hpp
  runtime/metrics/node_figures.hpp=runtime/node_figures.hpp)

# Programs may rely on what a released header included. So its copy still includes what CafMQ itself no longer needs there:
# "header=included header".
set(released_includes
  messages/access.hpp=messages/admin/users.hpp
  messages/admin.hpp=messages/admin/broker_status.hpp
  messages/admin.hpp=messages/admin/group_changes.hpp
  messages/admin.hpp=messages/admin/group_description.hpp
  messages/admin.hpp=messages/admin/group_list.hpp
  messages/admin.hpp=messages/admin/group_queue.hpp
  messages/admin.hpp=messages/admin/group_summary.hpp
  messages/admin.hpp=messages/admin/message_queries.hpp
  messages/admin.hpp=messages/admin/recall.hpp
  messages/admin.hpp=messages/admin/topic_changes.hpp
  messages/admin.hpp=messages/admin/topic_configs.hpp
  messages/admin.hpp=messages/admin/topic_stats.hpp
  messages/controlling.hpp=messages/admin/controller_status.hpp
  messages/controlling.hpp=messages/admin/promotion.hpp
  messages/figures.hpp=messages/admin/settings.hpp
  messages/figures.hpp=messages/admin/traffic.hpp
  messages/group_flow.hpp=messages/admin/lane_report.hpp
  messages/groups.hpp=messages/admin/group_configuration.hpp
  messages/groups.hpp=messages/admin/offset_reset.hpp
  messages/lag.hpp=messages/admin/lag_report.hpp
  messages/name_server.hpp=messages/admin/cluster_info.hpp
  messages/name_server.hpp=messages/admin/route_changes.hpp
  messages/name_server.hpp=messages/admin/topic_overview.hpp
  messages/operations.hpp=messages/admin/controller_set.hpp
  messages/operations.hpp=messages/admin/definitions.hpp
  messages/operations.hpp=messages/admin/drain_status.hpp
  messages/operations.hpp=messages/admin/setting_changes.hpp
  messages/operations.hpp=messages/admin/topic_recall.hpp
  messages/transactions.hpp=messages/admin/open_transactions.hpp
  messages/client.hpp=messages/handles.hpp
  messages/codec/metadata_json.hpp=messages/sites.hpp
  runtime/client/actor_client.hpp=messages/type_ids.hpp)

# The name of `header`, a path in this repository, for programs.
function(cafmq_public_name header result)
  if(header IN_LIST public_headers)
    get_filename_component(header "${header}" NAME)
  endif()
  foreach(move IN LISTS moved_headers)
    string(REGEX MATCH "(.+)=(.+)" move "${move}")
    string(REPLACE "${CMAKE_MATCH_1}" "${CMAKE_MATCH_2}" header "${header}")
  endforeach()
  set(${result} "cafmq/${header}" PARENT_SCOPE)
endfunction()

# Writes the public headers, and all that they include, into the folder `into`. CMake runs again when one of them changes.
function(cafmq_write_public_headers into)
  file(GLOB_RECURSE outdated "${into}/*.hpp")
  set(waiting ${public_headers})
  # Version 0.1 put its source tree on the include path. Those paths lead to the same copies.
  set(former_paths "${PROJECT_SOURCE_DIR}/cmake/headers-0.1.txt")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${former_paths}")
  file(STRINGS "${former_paths}" lines REGEX "^[a-z]")
  foreach(line IN LISTS lines)
    string(REGEX MATCH "^[^ ]+" former "${line}")
    string(REGEX MATCH "[^ ]+$" header "${line}")
    cafmq_public_name("${header}" name)
    cafmq_write_if_changed("${into}/cafmq/tree/${former}" "#include <${name}>\n")
    list(REMOVE_ITEM outdated "${into}/cafmq/tree/${former}")
    list(APPEND waiting "${header}")
  endforeach()
  list(REMOVE_DUPLICATES waiting)
  set(seen ${waiting})
  while(waiting)
    list(POP_FRONT waiting header)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/${header}")
    file(READ "${PROJECT_SOURCE_DIR}/${header}" text)
    foreach(pair IN LISTS released_includes)
      if(pair MATCHES "^${header}=(.+)")
        string(APPEND text "\n#include \"${CMAKE_MATCH_1}\"\n")
      endif()
    endforeach()
    string(REGEX MATCHALL "#include \"[^\"]+\"" includes "${text}")
    foreach(include IN LISTS includes)
      string(REGEX REPLACE "#include \"(.+)\"" "\\1" included "${include}")
      cafmq_public_name("${included}" name)
      string(REPLACE "${include}" "#include <${name}>" text "${text}")
      if(NOT included IN_LIST seen)
        list(APPEND waiting "${included}")
        list(APPEND seen "${included}")
      endif()
    endforeach()
    cafmq_public_name("${header}" name)
    cafmq_write_if_changed("${into}/${name}" "${text}")
    list(REMOVE_ITEM outdated "${into}/${name}")
  endwhile()
  if(outdated)
    file(REMOVE ${outdated})
  endif()
endfunction()

# Leaves the time of an unchanged file alone, so that nothing is compiled again for it.
function(cafmq_write_if_changed file text)
  set(before "")
  if(EXISTS "${file}")
    file(READ "${file}" before)
  endif()
  if(NOT before STREQUAL text)
    file(WRITE "${file}" "${text}")
  endif()
endfunction()
