# What keeps the build short: unity groups, a precompiled header, and less optimization where no message passes.

# Code that waits for people, files or whole processes. With -O1 and without line tables it compiles in two thirds of the time.
set(cold_folders config actors/controller actors/name_server actors/broker/metadata_store
    runtime/admin runtime/cli runtime/console runtime/format runtime/metrics runtime/node runtime/testing)
list(JOIN cold_folders "|" cold_folders)

# The files of a folder are compiled together: they read the same headers and instantiate the same templates. Actors are a group
# of their own, so that a change of the logic is quick to test.
function(cafmq_compile_together target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CAFMQ_UNITY} UNITY_BUILD_MODE GROUP UNITY_BUILD_UNIQUE_ID unity_id)
  foreach(source ${ARGN})
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    get_filename_component(folder "${path}" DIRECTORY)
    if(folder MATCHES "^(actors/controller|runtime/cli)/(raft|bench|commands|local_cluster|scenario)$")
      set(folder ${CMAKE_MATCH_1}) # these share most of their templates with their parent
    endif()
    string(REGEX REPLACE "[^a-z]" "_" group "${folder}")
    if(path MATCHES "_actor.cpp$")
      string(APPEND group "_actors")
    endif()
    set_source_files_properties("${source}" PROPERTIES UNITY_GROUP ${group})
    if(standalone AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND path MATCHES "^(${cold_folders})/")
      # An option on the source itself would take it out of its group.
      set_source_files_properties("${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/Unity/unity_${group}_cxx.cxx"
                                  PROPERTIES COMPILE_FLAGS "-O1 -g0")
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
  target_link_libraries(${name} PRIVATE cafmq_warnings CAF::core nlohmann_json::nlohmann_json)
  target_compile_options(${name} PRIVATE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional> <map>
    <memory> <mutex> <optional> <set> <span> <sstream> <string> <thread> <unordered_map> <variant> <vector>
    <caf/actor_system.hpp> <caf/actor_system_config.hpp> <caf/event_based_actor.hpp> <caf/scoped_actor.hpp> <caf/send.hpp>
    <caf/stateful_actor.hpp> <caf/typed_event_based_actor.hpp> <caf/typed_response_promise.hpp> <nlohmann/json.hpp> ${ARGN})
endfunction()

# The variable `precompiled` names the header.
function(cafmq_use_precompiled target)
  if(CAFMQ_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${precompiled})
  endif()
endfunction()

set(precompiled cafmq_precompiled)
cafmq_add_precompiled(${precompiled})
