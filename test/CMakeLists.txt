find_path(DOCTEST_INCLUDE_DIR NAMES doctest/doctest.h REQUIRED)

# What several test programs share is compiled once.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(cafmq_test_support STATIC ${support_sources})
target_include_directories(cafmq_test_support PUBLIC ${DOCTEST_INCLUDE_DIR} ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/test)
target_link_libraries(cafmq_test_support PUBLIC cafmq_simulator cafmq_warnings nlohmann_json::nlohmann_json)
cafmq_compile_together(cafmq_test_support ${support_sources})
# doctest puts its implementation where this macro comes before the first include.
set_source_files_properties(support/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_source_files_properties(support/places.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_DEFINITIONS
  "CAFMQ_TEST_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}\";CAFMQ_PROGRAM=\"${PROJECT_BINARY_DIR}/cafmq\"")

set(longest_test_seconds 600)
if(CAFMQ_SANITIZE)
  set(longest_test_seconds 1800) # all of them are about five times as slow then
endif()

# Unit tests mirror the tree; each folder below test/ is one program, and those of the store are one of their own.
function(cafmq_test name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
  if(NOT name STREQUAL store)
    list(FILTER sources EXCLUDE REGEX "/test/actors/broker/store/")
  endif()
  if(NOT name STREQUAL web)
    list(FILTER sources EXCLUDE REGEX "/test/runtime/(console/|cli/|metrics/metrics_text)")
  endif()
  if(NOT sources)
    return()
  endif()
  add_executable(test_${name} ${sources})
  target_link_libraries(test_${name} PRIVATE cafmq_test_support)
  target_compile_options(test_${name} PRIVATE -O0) # what they test is optimised; they themselves need not be
  add_test(NAME ${name} COMMAND test_${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${longest_test_seconds})
endfunction()

cafmq_test(messages messages/*.cpp)
cafmq_test(config config/*.cpp)
cafmq_test(store actors/broker/store/*.cpp)
cafmq_test(actors actors/*.cpp)
set_source_files_properties(actors/controller/reign_model_test.cpp PROPERTIES COMPILE_OPTIONS -O2) # looks at all that can happen
cafmq_test(runtime runtime/*.cpp)
cafmq_test(web runtime/console/*.cpp runtime/cli/*.cpp runtime/metrics/metrics_text_test.cpp)
target_link_libraries(test_web PRIVATE cafmq_cli PkgConfig::httplib)
cafmq_test(simulation simulation/*.cpp)
cafmq_test(cluster cluster/*.cpp)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy.py)

if(CAFMQ_FUZZ)
  file(GLOB fuzz_sources CONFIGURE_DEPENDS fuzz/*_fuzz.cpp)
  add_custom_target(fuzzers)
  foreach(source IN LISTS fuzz_sources)
    get_filename_component(name "${source}" NAME_WE)
    add_executable(${name} "${source}")
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(${name} PRIVATE cafmq_simulator cafmq_warnings)
    add_dependencies(fuzzers ${name})
  endforeach()
endif()
add_test(NAME bench COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/bench/bench_test.py)
