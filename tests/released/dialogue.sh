# The functions that dialogues and fill scripts may call: those of `words`, and those for links, mirrors and plans.
# shellcheck shell=bash
# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/words"

# A busy machine must not change an answer, so calls have a long deadline.
trivet() { command trivet --deadline=60s "$@"; }

# Repeats a command until it succeeds, for at most four minutes. Then shows its last output.
await() {
  local said end=$((SECONDS + 240))
  until said=$("$@" 2>&1); do
    ((SECONDS < end)) || { echo "still failing: $*: $said" && return 1; }
    sleep 0.5
  done
}

# Waits until the cluster serves, and no view is being rebuilt or waits for that.
await_views() { await views_are_built; }
views_are_built() {
  local views
  views=$(trivet view list -o jsonl) || return
  ! grep -E '^\{"name":"[^"]*\.next"|"changed_rows":null' <<<"$views"
}

# Waits until the nodes have upgraded the shop, if the cluster has one. The last step replaces two views.
await_shop() { await has_no_previous_views; }
has_no_previous_views() {
  local views
  views=$(trivet view list -o jsonl) || return
  ! grep -E '^\{"name":"(user_stats|orders_archive_by_user)"' <<<"$views" | grep -vE 'group_by|order_by'
}

# Waits until all shards of these tables are guests of carriers.
await_carriers() { for table in "$@"; do await is_carried "$table"; done; }
is_carried() { trivet shard list "$1" -o json | { ! grep '"carrier":null'; }; }

# Whether a view of a table is local in all shards: has_local_view TABLE VIEW.
has_local_view() { trivet table describe "$1" | grep "local views: .*$2"; }

# The following filters remove what a rebuild of a view may change: the versions of its rows, its id and its place in
# lists, and the numbers of its hidden rows.
unversioned() { sed -E 's/"version":"[0-9]*",//; s/"time":"[^"]*",//'; }
verdict() { sed -E 's/("equal":[a-z]*).*/\1}/'; }
tables() { sed -E '/"view":true/s/"id":[0-9]*,//; s/,"shards":\[.*\]\}\]//' | sort; }
definitions() { sed -E 's/,"lags":.*,"definition":/,"definition":/; s/,"table":\{"id".*/}/' | sort; }

# Replaces the versions and expiry times of new writes in the JSON on the standard input.
timeless() { sed -E 's/[0-9]{13,}/0/g'; }

# Prints the raw response of the first node: send METHOD PATH [BODY [HEADER…]]. The body must be ASCII.
send() {
  local body=${3:-}
  exec 3<>/dev/tcp/127.44.7.1/7711
  printf '%s\r\n' "$1 $2 HTTP/1.1" 'Host: localhost' 'Connection: close' 'Trivet-Timeout: 60s' \
    'Content-Type: application/json' "Content-Length: ${#body}" "${@:4}" '' >&3
  printf %s "$body" >&3
  cat <&3
}

# Like `send`, and prints two JSON documents: the status with the headers, and the body. Headers whose values vary, the
# messages of errors and cursors are left empty.
request() {
  local status name value type=''
  send "$@" | {
    read -r _ status _
    printf '{"status":%s' "$status"
    while IFS=$': \r' read -r name value && [ -n "$name" ]; do
      value=${value%$'\r'}
      case ${name,,} in
        date | connection | content-length) continue ;;
        age | trivet-as-of | trivet-seen) value='' ;;
        content-type) type=$value ;;
      esac
      printf ',"%s":"%s"' "${name,,}" "${value//\"/\\\"}"
    done
    echo '}'

    if [[ $type == application/json* ]]; then
      printf '%s\n' "$(sed -E 's/"(message|cursor)":"([^"\\]|\\.)*"/"\1":""/g')"
    else
      printf '"%s"\n' "$(sed 's/["\\]/\\&/g')"
    fi
  }
}

# Calls a gRPC method over HTTP: call SERVICE/METHOD JSON, where SERVICE lacks the prefix `trivet.`.
call() { request POST "/trivet.$1" "$2"; }

# The connections of all runners. The directory differs in each run, so no archive contains this text.
connections() {
  printf '[lake]\nurl = "file://%s/lake"\ntables = ["listings"]\n' "$PWD"
  printf '[%s]\nurl = "trivet://127.44.7.%s:7611"\ntls = false\n' east 1 west 2
}

# The records in the files of a link, found through its manifests as a consumer does it: replay FOLDER.
replay() {
  local number=0 manifest file
  while manifest=$(printf '%s/manifests/%020d.json' "$1" "$number") && [ -e "$manifest" ]; do
    file=$1/$(tr -d ' ' <"$manifest" | field file)
    grep -q "$(sha256sum <"$file" | cut -d ' ' -f 1)" "$manifest" || echo "$file does not match its manifest"
    cat "$file"
    number=$(sed -n 's/.*"next": *\([0-9]*\).*/\1/p' "$manifest")
  done
}

# Runs statements in a database of sources.rs: sql ENGINE STATEMENTS.
sql() { "${BASH_SOURCE[0]%/*}/../../cluster/databases.py" sql "$@"; }

# Waits until a link has applied all changes, and fails unless it has a dead letter: wait_with_dead_letter LINK.
wait_with_dead_letter() {
  local code=0
  trivet link wait "$1" || code=$?
  [ "$code" = 6 ]
}

# The two clusters of the stored pair.
east() { TRIVET_ENDPOINTS=127.44.7.1:7611 trivet "$@"; }
west() { TRIVET_ENDPOINTS=127.44.7.2:7611 trivet "$@"; }

# Runs a command with the login of a user of the secured node: as_user NAME ARGUMENT…
as_user() { XDG_CONFIG_HOME=$PWD/$1 trivet --ca keys/ca "${@:2}"; }
log_in() { as_user "$1" login "$1" --password-file "keys/$1.password" >/dev/null; }

# Runs a command that needs approval, and prints the id of its plan: propose NAME ARGUMENT…
propose() { { as_user "$@" 2>&1 || true; } | sed -n 's/.*trivet approve \([0-9a-z-]*\).*/\1/p'; }
