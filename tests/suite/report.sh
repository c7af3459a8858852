# shellcheck shell=bash
# Runs one check of tests/run, and shows its progress and its result. Sourced, never run.

# Seconds between two lines of progress, unless a terminal shows them in place.
PROGRESS_EVERY=60
PASSED=()
FAILED=()

# Prints the number of passed tests in a log of cargo, or else the number of crates that it has begun to compile.
tally() {
  awk '/^test result: / { finished += $4; running = 0 }
       /^test .* \.\.\. ok$/ { running++ }
       /^ +(Compiling|Checking) / { crates++ }
       END { if (finished + running) printf ", %d tests", finished + running; else if (crates) printf ", %d crates", crates }' "$1"
}

# show_progress LOG: prints the time and the tally until it is killed, or until tests/run has ended.
show_progress() {
  local seconds=0
  while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
    seconds=$((seconds + 1))
    if [ -t 1 ]; then
      printf '\r\e[K  %d s%s' "$seconds" "$(tally "$1")"
    elif [ $((seconds % PROGRESS_EVERY)) = 0 ]; then
      printf '  %d s%s\n' "$seconds" "$(tally "$1")"
    fi
  done
}

skipped_tests() { grep -ahoE '(^ *|\.\.\. )skipped: .*' "$1" | sed 's/^[. ]*/  /' | sort -u; }

# These two take the log of a check whose commands have succeeded.
refuse_skipped_tests() {
  [ -z "${CI:-}" ] || [ -z "$(skipped_tests "$1")" ] || { echo "  CI must run every test, but some were skipped"; false; }
}
refuse_no_tests() {
  ! grep -aq '^test result: ' "$1" || grep -aq '^test result: ok\. [1-9]' "$1" || { echo "  the check has run no test"; false; }
}

show_failure() {
  # The logs of the nodes follow a failed assertion, and would push it out of the last lines.
  {
    grep -a '^test .* FAILED$' "$1"
    awk '/^successes:$/ { passed = 1 } /^(failures:$|test result: )/ { passed = 0 } !passed' "$1" | grep -a -m 5 -A 12 ' panicked at '
    tail -n 60 "$1"
  } | cut -c 1-400 | sed 's/^/  /'
  echo "  (full log: $1)"
}

# run_check NAME SENTENCE: runs the function of a check, and adds its name to PASSED or FAILED.
run_check() {
  local name=$1
  local log=$LOGS/$name.log
  local began=$SECONDS
  printf '%s%s%s: %s\n' "$BOLD" "$name" "$PLAIN" "$2"

  : >"$log"
  show_progress "$log" &
  local progress=$!
  ("check_${name//-/_}") </dev/null >>"$log" 2>&1
  local code=$?
  kill "$progress"
  wait "$progress" 2>/dev/null
  [ ! -t 1 ] || printf '\r\e[K'

  [ "$code" != 0 ] || { refuse_skipped_tests "$log" && refuse_no_tests "$log"; } || code=1
  if [ "$code" = 0 ]; then
    printf '  ok (%d s%s)\n' $((SECONDS - began)) "$(tally "$log")"
    PASSED+=("$name")
  else
    printf '  FAILED (%d s)\n' $((SECONDS - began))
    show_failure "$log"
    FAILED+=("$name")
  fi
  skipped_tests "$log"
  return "$code"
}

# Prints the closing lines. Fails unless all checks have passed.
conclude() {
  echo
  [ ${#FAILED[@]} = 0 ] || echo "failed: ${FAILED[*]}"
  printf 'took %d min %d s; logs in %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$LOGS"
  echo "${#PASSED[@]} passed, ${#FAILED[@]} failed"
  [ ${#FAILED[@]} = 0 ]
}
