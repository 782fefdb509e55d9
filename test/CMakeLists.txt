# What they test is optimized; they themselves need not be.
add_compile_options(-O0 -g0)
add_compile_definitions(_GLIBCXX_NO_ASSERTIONS) # see FindCAF.cmake
set(precompiled cafmq_test_precompiled)
cafmq_add_precompiled(${precompiled} ${actor_headers} <doctest/doctest.h> <filesystem> <fstream> support/printed_results.hpp)

# What several test programs share is compiled once.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(cafmq_test_support STATIC ${support_sources})
target_include_directories(cafmq_test_support PUBLIC ${DOCTEST_INCLUDE_DIR} ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(cafmq_test_support PUBLIC cafmq_simulator cafmq_warnings nlohmann_json::nlohmann_json)
cafmq_compile_together(cafmq_test_support ${support_sources})
cafmq_use_precompiled(cafmq_test_support)
# doctest puts its implementation where this macro comes before the first include.
set_source_files_properties(support/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
set_source_files_properties(support/places.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_DEFINITIONS
  "CAFMQ_TEST_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}\";CAFMQ_PROGRAM=\"${PROJECT_BINARY_DIR}/cafmq\"")

set(longest_test_seconds 600)
if(CAFMQ_SANITIZE OR CAFMQ_SANITIZE_THREADS)
  set(longest_test_seconds 1800) # suites are 5 to 16 times as slow then
endif()

# Suites run in parallel, and every test makes its own temporary folders. Those with real sockets and real time get a network each, so
# they cannot take each other's ports. Without the privilege for that, they run one at a time. The others yield the processor to them.
set(real_time_suites "^(runtime|web|cluster|version|bench|harness)")
set(private_network ${CMAKE_CURRENT_SOURCE_DIR}/support/private-network)
execute_process(COMMAND ${private_network} true RESULT_VARIABLE network_error OUTPUT_QUIET ERROR_QUIET)
if(NOT network_error EQUAL 0)
  set(private_network "")
endif()
include(ProcessorCount)
ProcessorCount(cores)

# `targets` is what the suite needs. They become its labels, which test.sh reads.
function(cafmq_add_suite name targets)
  if(name MATCHES "${real_time_suites}")
    add_test(NAME ${name} COMMAND env ${private_network} ${ARGN}) # ctest lists no labels of a command that is not built
    set_tests_properties(${name} PROPERTIES COST 1000) # together they take longest, so they start first
    # On a small machine, only one of them at a time runs beside `cluster`.
    if(NOT private_network OR (cores LESS 4 AND NOT name STREQUAL cluster))
      set_tests_properties(${name} PROPERTIES RESOURCE_LOCK real_time)
    endif()
  else()
    add_test(NAME ${name} COMMAND nice -n 19 ${ARGN})
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT ${longest_test_seconds} LABELS "${targets}")
endfunction()

# Unit tests mirror the tree; each folder below test/ is one program, and those of the store and of gRPC are their own.
function(cafmq_test name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
  if(NOT name STREQUAL store)
    list(FILTER sources EXCLUDE REGEX "/test/actors/broker/store/")
  endif()
  if(NOT name STREQUAL grpc)
    list(FILTER sources EXCLUDE REGEX "/test/actors/gateway/grpc/")
  endif()
  if(NOT name STREQUAL web)
    list(FILTER sources EXCLUDE REGEX "/test/runtime/(console/|cli/|metrics/metrics_text)")
  endif()
  if(NOT sources)
    return()
  endif()
  # Objects, since only a library is compiled with the options of the precompiled header.
  add_library(tests_${name} OBJECT ${sources})
  cafmq_compile_together(tests_${name} ${sources})
  cafmq_use_precompiled(tests_${name})
  target_link_libraries(tests_${name} PUBLIC cafmq_test_support)
  add_executable(test_${name})
  target_link_libraries(test_${name} PRIVATE tests_${name})
  cafmq_add_suite(${name} test_${name} $<TARGET_FILE:test_${name}> --test-suite-exclude=privileged,regressions* ${${name}_filter})
endfunction()

cafmq_test(messages messages/*.cpp)
cafmq_test(config config/*.cpp)
cafmq_test(store actors/broker/store/*.cpp)
cafmq_test(actors actors/*.cpp)
cafmq_test(grpc actors/gateway/grpc/*.cpp)
target_include_directories(tests_grpc SYSTEM PRIVATE "${generated_dir}")
target_link_libraries(tests_grpc PUBLIC Codecs::nghttp2 Codecs::protobuf-lite)
# It looks at all that can happen.
set_source_files_properties(actors/controller/reign_model_test.cpp PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
cafmq_test(runtime runtime/*.cpp)
cafmq_test(web runtime/console/*.cpp runtime/cli/*.cpp runtime/metrics/metrics_text_test.cpp)
# Not all of cafmq_cli: without optimization, the linker may take its main(), too.
target_sources(tests_web PRIVATE ../runtime/cli/terminal/latency_recorder.cpp ../runtime/cli/terminal/message_source.cpp
  ../runtime/cli/terminal/line_batcher.cpp ../runtime/cli/terminal/line_ranges.cpp)
target_link_libraries(tests_web PUBLIC cafmq_web PkgConfig::httplib)
set(consuming_files "*/consumer_matrix_test.cpp,*/consuming_test.cpp,*/lanes_test.cpp,*/orderly_test.cpp,*/popping_test.cpp")
set(states_files "*/message_states_test.cpp,*/lag_model_test.cpp,*/delays_test.cpp")
# The real-time suites may leave them a quarter of a core, so no part should compute for over two minutes.
set(simulation_filter --source-file-exclude=${consuming_files},${states_files},*/bit_flips_test.cpp)
cafmq_test(simulation simulation/*.cpp)
cafmq_add_suite(simulation_consuming test_simulation $<TARGET_FILE:test_simulation> --source-file=${consuming_files})
cafmq_add_suite(simulation_states test_simulation $<TARGET_FILE:test_simulation> --source-file=${states_files})
cafmq_add_suite(simulation_bit_flips test_simulation $<TARGET_FILE:test_simulation> --source-file=*/bit_flips_test.cpp)
# The scenarios that the explorer has found take as long as the rest of the simulation, so they run beside it.
cafmq_add_suite(simulation_regressions test_simulation $<TARGET_FILE:test_simulation> --test-suite=regressions)
cafmq_add_suite(simulation_regressions_seed_1 test_simulation $<TARGET_FILE:test_simulation> --test-suite=regressions_seed_1)
set_tests_properties(simulation_consuming simulation_states simulation_bit_flips simulation_regressions simulation_regressions_seed_1
                     PROPERTIES FAIL_REGULAR_EXPRESSION "test cases: +0 ")

# The longest real-time suite has two parts. Nodes have the threads of eight cores, and a sample runs again with the one loop of two.
set(replication_files "*/replication_test.cpp,*/rolling_restart_test.cpp")
set(cluster_filter --source-file-exclude=${replication_files})
cafmq_test(cluster cluster/*.cpp)
add_dependencies(test_cluster cafmq_program)
set(cluster_command $<TARGET_FILE:test_cluster> --test-suite-exclude=privileged)
cafmq_add_suite(cluster_replication test_cluster ${cluster_command} --source-file=${replication_files})
cafmq_add_suite(cluster_single_loop test_cluster env CAFMQ_TEST_CORES=2 ${cluster_command}
                --source-file=*/access_test.cpp,*/popping_commands_test.cpp,*/rolling_restart_test.cpp)
# The tests of commands again, with a password over the remoting protocol.
cafmq_add_suite(cluster_password test_cluster env CAFMQ_TEST_PASSWORD=1 ${cluster_command}
                --source-file=*_commands_test.cpp,*/trace_command_test.cpp,*/operating_test.cpp)
set_tests_properties(cluster_replication cluster_single_loop cluster_password PROPERTIES FAIL_REGULAR_EXPRESSION "test cases: +0 ")

# These need root, and are reported as skipped without it.
foreach(name runtime cluster)
  cafmq_add_suite(${name}_privileged test_${name} $<TARGET_FILE:test_${name}> --test-suite=privileged)
  set_tests_properties(${name}_privileged PROPERTIES SKIP_RETURN_CODE 77)
endforeach()

# The program, with a bug that its environment chooses.
add_executable(cafmq_planted planted/chosen_bug.cpp $<TARGET_OBJECTS:cafmq_cli>)
list(JOIN planted_bugs " " bug_names)
target_compile_definitions(cafmq_planted PRIVATE CAFMQ_BUG_NAMES="${bug_names}")
target_link_libraries(cafmq_planted PRIVATE cafmq_cli cafmq_warnings)

# CafMQ's clients, as the suite in delivery/ drives them.
add_executable(test_driver delivery/cafmq/driver.cpp)
target_include_directories(test_driver PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(test_driver PRIVATE cafmq_client cafmq_warnings)

cafmq_add_suite(tidy "" ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy.py)
set(pytest env CAFMQ=${PROJECT_BINARY_DIR}/cafmq ${CMAKE_CURRENT_SOURCE_DIR}/run)
cafmq_add_suite(tidy_rules "" ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/tidy)
cafmq_add_suite(harness "" ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/harness)
cafmq_add_suite(bench "" ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/bench)
cafmq_add_suite(version cafmq_program ${pytest} ${CMAKE_CURRENT_SOURCE_DIR}/version)

if(CAFMQ_FUZZ)
  file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/*_fuzz.cpp)
  add_custom_target(fuzzers)
  foreach(source IN LISTS fuzz_sources)
    get_filename_component(name "${source}" NAME_WE)
    add_executable(${name} "${source}")
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE cafmq_simulator cafmq_warnings)
    target_include_directories(${name} SYSTEM PRIVATE "${generated_dir}")
    add_dependencies(fuzzers ${name})
  endforeach()
endif()
