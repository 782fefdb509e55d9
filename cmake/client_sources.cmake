# What cafmq::client consists of. Each is a regular expression for the start of a path.
set(client_folders "(messages|config|generated/commit|actors[/_](client|rules|support)|runtime[/_](client|format|net|system))")
# These files of its folders serve only nodes, and have unity groups of their own.
set(server_files "runtime/(net/(client_|link_doorman|link_verifier|port_reservation|publish|site_|tls_terms)|system/(json_log|log_|process_))")

# Removes all others from the list `variable`, whose paths are relative.
function(cafmq_keep_client_sources variable)
  list(FILTER ${variable} INCLUDE REGEX "^${client_folders}")
  list(FILTER ${variable} EXCLUDE REGEX "^${server_files}")
  set(${variable} ${${variable}} PARENT_SCOPE)
endfunction()

# Their objects, with and without unity groups.
set(client_objects "")
foreach(layer messages config actors runtime)
  set(objects "$<FILTER:$<TARGET_OBJECTS:cafmq_${layer}>,INCLUDE,cafmq_${layer}[.]dir/(.*/)?(unity_)?${client_folders}>")
  list(APPEND client_objects "$<FILTER:${objects},EXCLUDE,/${server_files}>")
endforeach()
