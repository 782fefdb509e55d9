# The libraries for other projects, with headers below cafmq/: cafmq::client has producers and consumers, and cafmq::cafmq has
# everything. They are the same after find_package(cafmq), add_subdirectory or FetchContent; pkg-config knows them, too. With
# BUILD_SHARED_LIBS they are shared libraries.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
include(cmake/public_headers.cmake)

cafmq_write_public_headers("${PROJECT_BINARY_DIR}/include")

# They take the objects of the folders' libraries, so nothing is compiled twice.
function(cafmq_public_library target name file)
  add_library(${target} ${ARGN})
  add_library(cafmq::${name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${file} EXPORT_NAME ${name} LINKER_LANGUAGE CXX
                        VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
  target_compile_features(${target} INTERFACE cxx_std_20)
  target_include_directories(${target} SYSTEM INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
  target_link_libraries(${target} PUBLIC CAF::core CAF::io PRIVATE Codecs::isal Codecs::lz4 Codecs::zstd OpenSSL::Crypto OpenSSL::SSL
                        ZLIB::ZLIB simdjson::simdjson yaml-cpp $<BUILD_INTERFACE:cafmq_warnings>)
endfunction()

cafmq_public_library(cafmq_client client cafmq-client ${client_objects})
add_dependencies(cafmq_client cafmq_runtime) # Makefiles do not see it through the filters
set(libraries cafmq_client)
if(NOT CAFMQ_CLIENT_ONLY)
  cafmq_public_library(cafmq_library cafmq cafmq $<TARGET_OBJECTS:cafmq_messages> $<TARGET_OBJECTS:cafmq_config>
                       $<TARGET_OBJECTS:cafmq_actors> $<TARGET_OBJECTS:cafmq_runtime> $<TARGET_OBJECTS:cafmq_simulator>)
  list(APPEND libraries cafmq_library)
  target_link_libraries(cafmq_library PRIVATE Codecs::expat Codecs::nghttp2 Codecs::protobuf-lite Raft::raft spdlog::spdlog)
endif()
if(NOT CAFMQ_INSTALL)
  return()
endif()

if(TARGET cafmq_program)
  install(TARGETS cafmq_program)
  install(FILES cmake/package/completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME cafmq)
  install(FILES cmake/package/completion.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions RENAME _cafmq)
  install(DIRECTORY config/scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/cafmq)
  install(DIRECTORY examples/drill DESTINATION ${CMAKE_INSTALL_DATADIR}/cafmq USE_SOURCE_PERMISSIONS
          REGEX "/drill/(cluster|lib|[.]gitignore|.*[.]html)$" EXCLUDE) # a tried drill has keys and jars
  find_program(PYTHON3 python3)
  mark_as_advanced(PYTHON3)
  set(runnable_program "$<TARGET_FILE:cafmq_program>")
  if(CMAKE_CROSSCOMPILING_EMULATOR)
    list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "' '" emulator)
    set(runnable_program "${PROJECT_BINARY_DIR}/cafmq-emulated")
    file(GENERATE OUTPUT "${runnable_program}" CONTENT "#!/bin/sh\nexec '${emulator}' '$<TARGET_FILE:cafmq_program>' \"$@\"\n"
         FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endif()
  if(PYTHON3 AND (CMAKE_CROSSCOMPILING_EMULATOR OR NOT CMAKE_CROSSCOMPILING)) # manual pages, from what --help says
    install(CODE "execute_process(COMMAND \"${PYTHON3}\" \"${PROJECT_SOURCE_DIR}/cmake/package/manual.py\" \"${runnable_program}\"
            \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_MANDIR}\" COMMAND_ERROR_IS_FATAL ANY)")
  endif()
endif()
install(DIRECTORY "${PROJECT_BINARY_DIR}/include/cafmq" DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY config/defaults/ DESTINATION ${CMAKE_INSTALL_SYSCONFDIR}/cafmq FILES_MATCHING PATTERN "*.json")

# Programs that link to the static library need what it was built on, too; a shared one brings it along.
get_target_property(type cafmq_client TYPE)
if(type STREQUAL "SHARED_LIBRARY")
  set(is_shared TRUE)
  set(requires Requires.private)
else()
  set(is_shared FALSE)
  set(requires Requires)
endif()
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/cafmq)
configure_file(cmake/cafmqConfig.cmake.in cafmqConfig.cmake @ONLY)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/cafmqConfigVersion.cmake" COMPATIBILITY AnyNewerVersion)
install(FILES cmake/FindCAF.cmake cmake/FindCodecs.cmake cmake/FindRaft.cmake "${PROJECT_BINARY_DIR}/cafmqConfig.cmake"
        "${PROJECT_BINARY_DIR}/cafmqConfigVersion.cmake" DESTINATION ${package_dir})

file(RELATIVE_PATH from_pkgconfig "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig" "${CMAKE_INSTALL_FULL_INCLUDEDIR}")
set(files "")
foreach(library IN LISTS libraries)
  get_target_property(name ${library} OUTPUT_NAME)
  install(TARGETS ${library} EXPORT ${name} INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
  install(EXPORT ${name} NAMESPACE cafmq:: DESTINATION ${package_dir} FILE ${name}Targets.cmake)
  configure_file(cmake/${name}.pc.in ${name}.pc @ONLY)
  install(FILES "${PROJECT_BINARY_DIR}/${name}.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
  list(APPEND files "\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_LIBDIR}/$<TARGET_FILE_NAME:${library}>")
endforeach()

# Debug information is most of what would be installed. Names of functions stay, for stack traces.
if(CAFMQ_STRIP AND CMAKE_STRIP)
  if(TARGET cafmq_program)
    list(APPEND files "\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/$<TARGET_FILE_NAME:cafmq_program>")
  endif()
  install(CODE "execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-debug ${files})")
endif()
