# Finds the git URL and commit from which the Dockerfile of a new project builds Quadrille.
include_guard(GLOBAL)

# quadrille_origin(FOLDER): sets git_url and git_commit, each to an empty string if it is unknown. The URL ends up in other
# people's repositories, and a container has no SSH key, so it loses its login and SSH becomes HTTPS.
function(quadrille_origin folder)
  set(git_url "")
  set(git_commit "")
  if(EXISTS ${folder}/.git)
    execute_process(COMMAND git -C ${folder} config remote.origin.url OUTPUT_VARIABLE git_url OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    execute_process(COMMAND git -C ${folder} rev-parse --verify HEAD OUTPUT_VARIABLE git_commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  endif()
  string(REGEX REPLACE "^([a-z]+://).*@" "\\1" git_url "${git_url}")
  if(git_url MATCHES "^ssh://([^/:]+)[:0-9]*/(.+)$")
    set(git_url "https://${CMAKE_MATCH_1}/${CMAKE_MATCH_2}")
  elseif(git_url MATCHES "^([^/:]+@)?([^/:]+):([^/].*)$")
    set(git_url "https://${CMAKE_MATCH_2}/${CMAKE_MATCH_3}")
  endif()
  if(NOT git_url MATCHES "^(https?|git)://[-A-Za-z0-9._~:/%+]+$")
    set(git_url "")
  endif()
  return(PROPAGATE git_url git_commit)
endfunction()
