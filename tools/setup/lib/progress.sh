# shellcheck shell=bash

# show_progress [SECONDS]: reads ninja's output. Prints the first and last build step, and one every 10 seconds between.
show_progress() {
  local line start=$SECONDS next=0
  while IFS= read -r line; do
    [[ $line =~ ^\[([0-9]+)/([0-9]+)\] ]] || continue
    ((SECONDS >= next || BASH_REMATCH[1] == BASH_REMATCH[2])) || continue
    printf '  %s of %s build steps after %s s\n' "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}" "$((SECONDS - start))"
    next=$((SECONDS + ${1:-10}))
  done
}

# timed STAGE COMMAND...: prints how long the command took. Compare processor times, because other work stretches the first figure.
timed() {
  local TIMEFORMAT="Time of $1: %0R s; processor: %0U s user, %0S s system"
  time "${@:2}"
}
