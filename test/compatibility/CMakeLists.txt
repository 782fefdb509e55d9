# What released versions offered beyond their examples, against an installed CafMQ.
cmake_minimum_required(VERSION 3.18)
project(cafmq_compatibility LANGUAGES CXX)
find_package(cafmq 0.1 REQUIRED)
find_package(cafmq 1.0 REQUIRED)
enable_testing()

file(STRINGS installed-1.0.txt headers)
file(STRINGS ../../cmake/headers-0.1.txt former REGEX "^[a-z]")
list(TRANSFORM former REPLACE " .*" "")
list(APPEND headers ${former})
list(TRANSFORM headers REPLACE ".+" "#include <\\0>\n")
string(JOIN "" includes ${headers})
file(GENERATE OUTPUT all_headers.cpp CONTENT "${includes}")

add_executable(version_0_1 version_0_1.cpp "${PROJECT_BINARY_DIR}/all_headers.cpp")
target_link_libraries(version_0_1 PRIVATE cafmq::cafmq_runtime)
add_test(NAME version_0_1 COMMAND version_0_1)
set_tests_properties(version_0_1 PROPERTIES TIMEOUT 60)
