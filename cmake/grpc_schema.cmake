# The classes of RocketMQ's gRPC messages. Only actors/gateway/grpc/, its tests and the simulated SDKs include them.
set(grpc_schema "${PROJECT_SOURCE_DIR}/actors/gateway/grpc/rocketmq.proto")
set(generated_dir "${PROJECT_BINARY_DIR}/generated")

# At configure time, so that linters find the header before anything is built. Unchanged files keep their times.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${grpc_schema}" "${CAFMQ_PROTOC}")
file(MAKE_DIRECTORY "${generated_dir}/new")
execute_process(COMMAND "${CAFMQ_PROTOC}" "--cpp_out=${generated_dir}/new" "--proto_path=${PROJECT_SOURCE_DIR}/actors/gateway/grpc"
                        "${grpc_schema}" RESULT_VARIABLE protoc_failed)
if(protoc_failed)
  message(FATAL_ERROR "${CAFMQ_PROTOC} cannot compile ${grpc_schema}")
endif()
foreach(file rocketmq.pb.h rocketmq.pb.cc)
  configure_file("${generated_dir}/new/${file}" "${generated_dir}/${file}" COPYONLY)
endforeach()

target_sources(cafmq_actors PRIVATE "${generated_dir}/rocketmq.pb.cc")
set_source_files_properties("${generated_dir}/rocketmq.pb.cc" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
                            COMPILE_OPTIONS -w)

# Only the adapter's units find the header. An option on a source itself would take it out of its group.
if(CAFMQ_UNITY)
  set(unity_prefix "${PROJECT_BINARY_DIR}/CMakeFiles/cafmq_actors.dir/Unity/unity_actors_gateway_grpc")
  set(grpc_units "${unity_prefix}_cxx.cxx" "${unity_prefix}_actors_cxx.cxx")
else()
  file(GLOB grpc_units "${PROJECT_SOURCE_DIR}/actors/gateway/grpc/*.cpp")
endif()
set_source_files_properties(${grpc_units} PROPERTIES COMPILE_FLAGS "-isystem \"${generated_dir}\"")
