cmake_minimum_required(VERSION 4.4)
project(cafmq VERSION 2.0.0 LANGUAGES CXX)

# As a part of another project (add_subdirectory, FetchContent) only the library is built, and the other project decides
# about warnings, tools and the build type.
if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  set(standalone ON)
else()
  set(standalone OFF)
endif()
# A newer compiler has new warnings, which must not stop a user's build.
if(standalone AND "$ENV{CI}" STREQUAL "true")
  set(in_ci ON)
else()
  set(in_ci OFF)
endif()
option(CAFMQ_CLIENT_ONLY "Configure and build only cafmq::client" OFF)
option(CAFMQ_PROGRAM "Build the program cafmq" ${standalone})
option(CAFMQ_TESTS "Build the tests" ${standalone})
option(CAFMQ_WERROR "Show all warnings and treat them as errors" ${in_ci})
option(CAFMQ_INSTALL "Install CafMQ with cmake --install" ${standalone})
option(CAFMQ_STRIP "Install without debug information; the build directory keeps it" ON)
option(CAFMQ_UNITY "Compile the files of a folder together" ON)
option(CAFMQ_PRECOMPILE "Precompile the headers of CAF and of the standard library" ON)
option(CAFMQ_SANITIZE_THREADS "Build with ThreadSanitizer" OFF)
option(CAFMQ_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(CAFMQ_FUZZ "Build the fuzzers; needs clang, best with CAFMQ_SANITIZE" OFF)
set(CAFMQ_PLANTED_BUG "" CACHE STRING "Build with this bug, to see that it is found: docs/internals/exploring.md. Never install the result")
if(CAFMQ_CLIENT_ONLY)
  set(CAFMQ_PROGRAM OFF)
  set(CAFMQ_TESTS OFF)
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none
set(CMAKE_POSITION_INDEPENDENT_CODE ON) # the libraries may become parts of shared ones
if(standalone)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
  endif()
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
  find_program(CCACHE ccache)
  if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # Without this setting ccache stores nothing that uses a precompiled header.
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
  endif()
  find_program(MOLD mold)
  if(MOLD AND NOT CMAKE_CROSSCOMPILING)
    add_link_options(-fuse-ld=mold)
  endif()
endif()
foreach(type RELEASE RELWITHDEBINFO MINSIZEREL) # assertions stay on: a broken invariant must stop the process
  string(REPLACE "-DNDEBUG" "" CMAKE_CXX_FLAGS_${type} "${CMAKE_CXX_FLAGS_${type}}")
endforeach()

include(cmake/dependencies.cmake)

add_library(cafmq_warnings INTERFACE)
if(CAFMQ_WERROR)
  target_compile_options(cafmq_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Werror)
endif()
if(CAFMQ_WERROR AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  # It suspects every function that takes a temporary, such as a key, and returns a reference.
  target_compile_options(cafmq_warnings INTERFACE -Wno-dangling-reference)
endif()
if(CAFMQ_WERROR AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(cafmq_warnings INTERFACE "-Wno-#warnings" -Wno-c2y-extensions) # doctest uses <ciso646> and __COUNTER__
endif()
if(CAFMQ_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(cafmq_warnings INTERFACE -Wno-subobject-linkage) # each .cpp is included there
endif()
target_compile_definitions(cafmq_warnings INTERFACE CAF_ENABLE_TYPE_ID_CHECKS)
if(NOT standalone OR CMAKE_CXX_FLAGS MATCHES NDEBUG) # another project or a packager may define it, too
  target_compile_options(cafmq_warnings INTERFACE -UNDEBUG)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(cafmq_warnings INTERFACE -fno-semantic-interposition) # as fast as without position independence
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # A fused multiply-add rounds differently, so a seed could give another history than on x86-64, whose baseline has none.
  target_compile_options(cafmq_warnings INTERFACE -ffp-contract=off)
endif()
if(CAFMQ_SANITIZE)
  # CAF binds null references in its spawn code, hence no null check.
  target_compile_options(cafmq_warnings INTERFACE -fsanitize=address,undefined -fno-sanitize=null,vptr
                         -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(cafmq_warnings INTERFACE -fsanitize=address,undefined)
endif()
if(CAFMQ_SANITIZE_THREADS)
  target_compile_options(cafmq_warnings INTERFACE -fsanitize=thread)
  target_link_options(cafmq_warnings INTERFACE -fsanitize=thread)
endif()

if(CAFMQ_FUZZ)
  target_compile_options(cafmq_warnings INTERFACE -fsanitize=fuzzer-no-link
                         -fsanitize-coverage-allowlist=${PROJECT_SOURCE_DIR}/test/fuzz/instrumented.txt)
endif()

include(cmake/client_sources.cmake)
include(cmake/compile_time.cmake)

# One library per folder; the order of these lines is the order of dependence. Only CafMQ's own programs and tests link to
# them: cmake/package.cmake makes the library for others of the same objects.
function(cafmq_folder name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/${name}/*.cpp")
  list(FILTER sources EXCLUDE REGEX "^runtime/(cli/|testing/|console/|metrics/metrics_text)")
  if(CAFMQ_CLIENT_ONLY)
    cafmq_keep_client_sources(sources)
  endif()
  list(TRANSFORM sources PREPEND "${PROJECT_SOURCE_DIR}/")
  add_library(cafmq_${name} STATIC ${sources})
  cafmq_compile_together(cafmq_${name} ${sources})
  cafmq_use_precompiled(cafmq_${name})
  target_include_directories(cafmq_${name} PUBLIC "${PROJECT_SOURCE_DIR}")
  target_link_libraries(cafmq_${name} PRIVATE cafmq_warnings)
endfunction()

set_source_files_properties(messages/wire/message_registry.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
cafmq_folder(messages)
target_link_libraries(cafmq_messages PUBLIC CAF::core PRIVATE nlohmann_json::nlohmann_json Codecs::isal Codecs::lz4 Codecs::zstd
                      OpenSSL::Crypto simdjson::simdjson ZLIB::ZLIB)
set_source_files_properties(config/version.cpp PROPERTIES COMPILE_DEFINITIONS CAFMQ_VERSION="${PROJECT_VERSION}")
cafmq_folder(config)
target_link_libraries(cafmq_config PUBLIC cafmq_messages PRIVATE nlohmann_json::nlohmann_json yaml-cpp)
cafmq_folder(actors)
target_link_libraries(cafmq_actors PUBLIC cafmq_config PRIVATE OpenSSL::Crypto ZLIB::ZLIB)
include(cmake/planted_bug.cmake)
include(cmake/commit.cmake)
cafmq_folder(runtime)
target_link_libraries(cafmq_runtime PUBLIC cafmq_actors CAF::io PRIVATE nlohmann_json::nlohmann_json Codecs::isal OpenSSL::SSL)
if(CAFMQ_CLIENT_ONLY)
  include(cmake/package.cmake)
  return()
endif()

# What only nodes need.
target_link_libraries(cafmq_actors PRIVATE Raft::raft Codecs::nghttp2 Codecs::protobuf-lite)
include(cmake/grpc_schema.cmake)
target_link_libraries(cafmq_runtime PRIVATE Codecs::expat spdlog::spdlog)
target_include_directories(cafmq_runtime SYSTEM PRIVATE ${CAFMQ_CURL_INCLUDE_DIR}) # the library is loaded on demand, for S3

# Clusters on virtual time, scenarios and the explorer. Nothing that serves messages depends on it.
file(GLOB_RECURSE simulator_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/runtime/testing/*.cpp")
add_library(cafmq_simulator STATIC ${simulator_sources})
cafmq_compile_together(cafmq_simulator ${simulator_sources})
cafmq_use_precompiled(cafmq_simulator)
target_link_libraries(cafmq_simulator PUBLIC cafmq_runtime PRIVATE cafmq_warnings nlohmann_json::nlohmann_json Codecs::nghttp2
                      Codecs::protobuf-lite)
target_include_directories(cafmq_simulator SYSTEM PRIVATE "${generated_dir}")

# The console: pages, figures and probes over HTTP. Its files become parts of the program.
if(CAFMQ_PROGRAM OR CAFMQ_TESTS)
  file(GLOB web_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/runtime/console/*.cpp"
       "${PROJECT_SOURCE_DIR}/runtime/metrics/metrics_text.cpp")
  file(GLOB page_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/runtime/console/page/*")
  add_library(cafmq_web STATIC ${web_sources})
  cafmq_compile_together(cafmq_web ${web_sources})
  cafmq_use_precompiled(cafmq_web)
  set_source_files_properties(runtime/console/page_files.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    OBJECT_DEPENDS "${page_files}"
    COMPILE_DEFINITIONS "CAFMQ_PAGE_DIR=\"${PROJECT_SOURCE_DIR}/runtime/console/page\";CAFMQ_CHART_JS=\"${CAFMQ_CHART_JS}\"")
  target_link_libraries(cafmq_web PUBLIC cafmq_runtime PRIVATE cafmq_warnings nlohmann_json::nlohmann_json
                        PkgConfig::httplib PkgConfig::prometheus crypt)

  # The commands, with main(). Tests link to parts of them.
  file(GLOB_RECURSE cli_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/runtime/cli/*.cpp")
  add_library(cafmq_cli STATIC ${cli_sources})
  cafmq_compile_together(cafmq_cli ${cli_sources})
  cafmq_use_precompiled(cafmq_cli)
  set_source_files_properties(runtime/cli/events_page.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    OBJECT_DEPENDS "${PROJECT_SOURCE_DIR}/docs/events.md"
    COMPILE_DEFINITIONS "CAFMQ_EVENTS_PAGE=\"${PROJECT_SOURCE_DIR}/docs/events.md\"")
  set(embedded_files runtime/cli/deployment/install.sh cmake/package/debian/cafmq@.service config/monitoring/alerts.yml)
  list(TRANSFORM embedded_files PREPEND "${PROJECT_SOURCE_DIR}/")
  set_source_files_properties(runtime/cli/deployment/deployment_files.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    OBJECT_DEPENDS "${embedded_files}" COMPILE_DEFINITIONS "CAFMQ_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\"")
  target_include_directories(cafmq_cli SYSTEM PUBLIC ${CAFMQ_CLI11_INCLUDE_DIR})
  target_link_libraries(cafmq_cli PUBLIC cafmq_simulator cafmq_web PRIVATE cafmq_warnings nlohmann_json::nlohmann_json spdlog::spdlog)
endif()

if(CAFMQ_PROGRAM)
  add_executable(cafmq_program $<TARGET_OBJECTS:cafmq_cli>)
  set_target_properties(cafmq_program PROPERTIES OUTPUT_NAME cafmq RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
  target_link_libraries(cafmq_program PRIVATE cafmq_cli cafmq_warnings)
endif()

include(cmake/package.cmake)

if(CAFMQ_TESTS)
  enable_testing()
  add_subdirectory(test)
  add_executable(sealed_memory EXCLUDE_FROM_ALL bench/sealed/memory.cpp)
  target_link_libraries(sealed_memory PRIVATE cafmq_runtime cafmq_warnings)
  add_executable(client_rates EXCLUDE_FROM_ALL bench/clients/rates.cpp)
  target_link_libraries(client_rates PRIVATE cafmq_runtime cafmq_warnings)
  add_executable(client_operations EXCLUDE_FROM_ALL bench/clients/operations.cpp)
  target_link_libraries(client_operations PRIVATE cafmq_runtime cafmq_warnings)
endif()
