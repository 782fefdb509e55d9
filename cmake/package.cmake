# The library for other projects, cafmq::cafmq: one file libcafmq and headers below cafmq/. It is the same after
# find_package(cafmq), add_subdirectory or FetchContent; pkg-config knows it, too. With BUILD_SHARED_LIBS it is a shared library.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
include(cmake/public_headers.cmake)

cafmq_write_public_headers("${PROJECT_BINARY_DIR}/include")

# It takes the objects of the folders' libraries, so nothing is compiled twice.
add_library(cafmq_library $<TARGET_OBJECTS:cafmq_messages> $<TARGET_OBJECTS:cafmq_config> $<TARGET_OBJECTS:cafmq_actors>
            $<TARGET_OBJECTS:cafmq_runtime> $<TARGET_OBJECTS:cafmq_simulator>)
add_library(cafmq::cafmq ALIAS cafmq_library)
set_target_properties(cafmq_library PROPERTIES OUTPUT_NAME cafmq EXPORT_NAME cafmq LINKER_LANGUAGE CXX
                      VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
target_compile_features(cafmq_library INTERFACE cxx_std_20)
target_include_directories(cafmq_library SYSTEM INTERFACE $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
# The include paths of version 0.1. They are searched last, so they never hide a header of the program.
target_compile_options(cafmq_library INTERFACE "$<BUILD_INTERFACE:-idirafter${PROJECT_BINARY_DIR}/include/cafmq/tree>")
if(IS_ABSOLUTE "${CMAKE_INSTALL_INCLUDEDIR}")
  set(installed_headers "${CMAKE_INSTALL_INCLUDEDIR}")
else()
  set(installed_headers "$<INSTALL_PREFIX>/${CMAKE_INSTALL_INCLUDEDIR}")
endif()
target_compile_options(cafmq_library INTERFACE "$<INSTALL_INTERFACE:-idirafter${installed_headers}/cafmq/tree>")
target_link_libraries(cafmq_library PUBLIC CAF::core CAF::io PRIVATE Codecs::isal Codecs::lz4 Codecs::zstd OpenSSL::Crypto OpenSSL::SSL
                      Codecs::expat Codecs::nghttp2 Codecs::protobuf-lite
                      Raft::raft ZLIB::ZLIB simdjson::simdjson spdlog::spdlog yaml-cpp $<BUILD_INTERFACE:cafmq_warnings>)
if(NOT CAFMQ_INSTALL)
  return()
endif()

install(TARGETS cafmq_library EXPORT cafmq INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
if(TARGET cafmq_program)
  install(TARGETS cafmq_program)
  install(FILES cmake/package/completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME cafmq)
  install(FILES cmake/package/completion.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions RENAME _cafmq)
  find_program(PYTHON3 python3)
  mark_as_advanced(PYTHON3)
  if(PYTHON3) # manual pages, from what --help says
    install(CODE "execute_process(COMMAND \"${PYTHON3}\" \"${PROJECT_SOURCE_DIR}/cmake/package/manual.py\" \"$<TARGET_FILE:cafmq_program>\"
            \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_MANDIR}\" COMMAND_ERROR_IS_FATAL ANY)")
  endif()
endif()
install(DIRECTORY "${PROJECT_BINARY_DIR}/include/cafmq" DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(DIRECTORY config/defaults/ DESTINATION ${CMAKE_INSTALL_SYSCONFDIR}/cafmq FILES_MATCHING PATTERN "*.json")

# Programs that link to the static library need what it was built on, too; a shared one brings it along.
get_target_property(type cafmq_library TYPE)
if(type STREQUAL "SHARED_LIBRARY")
  set(is_shared TRUE)
  set(requires Requires.private)
else()
  set(is_shared FALSE)
  set(requires Requires)
endif()
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/cafmq)
install(EXPORT cafmq NAMESPACE cafmq:: DESTINATION ${package_dir} FILE cafmqTargets.cmake)
configure_file(cmake/cafmqConfig.cmake.in cafmqConfig.cmake @ONLY)
write_basic_package_version_file("${PROJECT_BINARY_DIR}/cafmqConfigVersion.cmake" COMPATIBILITY AnyNewerVersion)
install(FILES cmake/FindCAF.cmake cmake/FindCodecs.cmake cmake/FindRaft.cmake "${PROJECT_BINARY_DIR}/cafmqConfig.cmake"
        "${PROJECT_BINARY_DIR}/cafmqConfigVersion.cmake" DESTINATION ${package_dir})

file(RELATIVE_PATH from_pkgconfig "${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig" "${CMAKE_INSTALL_FULL_INCLUDEDIR}")
configure_file(cmake/cafmq.pc.in cafmq.pc @ONLY)
install(FILES "${PROJECT_BINARY_DIR}/cafmq.pc" DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

# Debug information is most of what would be installed. Names of functions stay, for stack traces.
if(CAFMQ_STRIP AND CMAKE_STRIP)
  set(files "\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_LIBDIR}/$<TARGET_FILE_NAME:cafmq_library>")
  if(TARGET cafmq_program)
    list(APPEND files "\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/$<TARGET_FILE_NAME:cafmq_program>")
  endif()
  install(CODE "execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-debug ${files})")
endif()
