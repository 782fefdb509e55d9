# What keeps the build short: unity groups, a precompiled header, and less optimization where no message passes.

# Code that waits for people, files or whole processes. With -O1 and without line tables it compiles in two thirds of the time.
set(cold_folders config actors/controller actors/name_server actors/broker/drain actors/broker/metadata_store
    actors/broker/producer_group actors/broker/cluster_sync
    actors/client/routing runtime/admin runtime/cli runtime/console runtime/format runtime/metrics runtime/node runtime/storage
    runtime/backup runtime/deployment runtime/tier runtime/testing)
list(JOIN cold_folders "|" cold_folders)
if(standalone AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  set(cold_flags "-O1 -g0")
  # Since GCC 13 on x86, -O2 turns on two target options, and the precompiled header is only valid with the same ones.
  include(CheckCXXCompilerFlag)
  check_cxx_compiler_flag(-munroll-only-small-loops CAFMQ_HAS_UNROLL_OPTION)
  if(CAFMQ_HAS_UNROLL_OPTION)
    string(APPEND cold_flags " -munroll-only-small-loops -mvzeroupper")
  endif()
endif()

# Each unit costs some seconds before its own code. So these trees are one group each,
set(whole_trees actors/broker/store actors/controller runtime/cli test/messages test/actors/broker/deferred test/actors/broker/store
    test/actors/client test/actors/controller test/actors/gateway test/runtime/admin test/runtime/testing)
list(JOIN whole_trees "|" whole_trees)
# and the logic of these folders joins that of their subsystem.
set(small_folders "actors/client|actors/gateway|actors/broker/(deferred|message_queue|producer_group|replication)")
# These files are too few for a unit. They join a folder that reads the same headers: "start of the path=folder". The first match counts.
set(joined_folders
    "actors/broker/(topics|registration)/=actors/broker/groups"
    "runtime/metrics/metrics_text=runtime/console"
    "runtime/metrics/=runtime/node"
    "runtime/testing/scenario/cluster/=runtime/testing/scenario/real"
    "test/actors/broker/(lag|lanes|producer_group)/=test/actors/broker/consumer_group"
    "test/actors/broker/(topics|groups|registration)/=test/actors/broker/dispatch"
    "test/actors/broker/shared/request_checks=test/actors/broker/dispatch"
    "actors/broker/shared/request_checks=actors/broker/dispatch"
    "test/runtime/metrics/metrics_text=test/runtime/console"
    "test/runtime/(client|metrics|node)/=test/runtime/admin")

# By default GCC spends an eighth of its time on collecting garbage. With this a job still takes less than 2 GB.
target_compile_options(cafmq_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1000000>)

# Assertions name their file. With its absolute path, the compiler cache would not serve a second checkout.
target_compile_options(cafmq_warnings INTERFACE "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")

# The files of a folder are compiled together: they read the same headers and instantiate the same templates. Actors are a group
# of their own, so that a change of the logic is quick to test.
function(cafmq_compile_together target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CAFMQ_UNITY} UNITY_BUILD_MODE GROUP UNITY_BUILD_UNIQUE_ID unity_id)
  foreach(source ${ARGN})
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    get_filename_component(folder "${path}" DIRECTORY)
    string(REGEX REPLACE "/broker/(context|protocol|shared)$" "/broker" folder "${folder}") # too small for units of their own
    foreach(rule IN LISTS joined_folders)
      string(REGEX MATCH "^[^=]+" start "${rule}")
      if(path MATCHES "^${start}")
        string(REGEX MATCH "[^=]+$" folder "${rule}")
        break()
      endif()
    endforeach()
    if(folder MATCHES "/gateway/grpc$")
      # It stays apart, so that no other unit reads the headers of protobuf.
    elseif(path MATCHES "^${server_files}")
      set(folder runtime/server)
    elseif(folder MATCHES "^runtime/cli/(scenario|local_cluster|deployment)$")
      set(folder runtime/cli/clusters) # only these commands read the headers of the simulator
    elseif(folder MATCHES "^(${whole_trees})/" AND NOT folder STREQUAL runtime/cli/terminal) # tests link that without main()
      set(folder ${CMAKE_MATCH_1})
    elseif(NOT path MATCHES "_actor.cpp$" AND folder MATCHES "^(${small_folders})")
      string(REGEX MATCH "^actors/[a-z]+" folder "${folder}")
    endif()
    string(REGEX REPLACE "[^a-z]" "_" group "${folder}")
    if(path MATCHES "_actor.cpp$")
      string(APPEND group "_actors")
    endif()
    set_source_files_properties("${source}" PROPERTIES UNITY_GROUP ${group})
    if("${folder}/" MATCHES "^(${cold_folders})/")
      # An option on the source itself would take it out of its group.
      set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${group}_cxx.cxx"
                                  PROPERTIES COMPILE_FLAGS "${cold_flags}")
    endif()
  endforeach()
endfunction()

# Headers of other projects only, so that it is compiled once per build directory.
function(cafmq_add_precompiled name)
  if(NOT CAFMQ_PRECOMPILE)
    return()
  endif()
  file(GENERATE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp" CONTENT "")
  add_library(${name} OBJECT "${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp")
  target_link_libraries(${name} PRIVATE cafmq_warnings CAF::core)
  target_compile_options(${name} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <functional> <map> <memory> <mutex> <optional>
    <set> <span> <sstream> <string> <thread> <unordered_map> <variant> <vector> <caf/expected.hpp> <caf/make_message.hpp> ${ARGN})
endfunction()

# The variable `precompiled` names the header.
function(cafmq_use_precompiled target)
  if(CAFMQ_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${precompiled})
  endif()
endfunction()

set(actor_headers <caf/actor_system.hpp> <caf/event_based_actor.hpp> <caf/scoped_actor.hpp> <caf/send.hpp> <caf/stateful_actor.hpp>
    <caf/typed_event_based_actor.hpp> <caf/typed_response_promise.hpp>)
set(precompiled cafmq_precompiled)
cafmq_add_precompiled(${precompiled} ${actor_headers})
