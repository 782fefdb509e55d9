# Defines cafmq::build_commit() in an object of its own, so that a new commit recompiles nothing else. Every build checks it.
set(commit_source "${PROJECT_BINARY_DIR}/generated/commit.cpp")
add_custom_target(cafmq_commit BYPRODUCTS "${commit_source}" VERBATIM
  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DOUTPUT=${commit_source}"
          -P "${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake")
add_dependencies(cafmq_config cafmq_commit)
target_sources(cafmq_config PRIVATE "${commit_source}")
set_source_files_properties("${commit_source}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
