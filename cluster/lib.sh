# Shared by the scripts in cluster/ and tests/: paths, build prerequisites, addresses and pids of nodes. Sourced, never
# run. A node is found only by its directory and the pid in it.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
DATA_DEFAULT=$ROOT/cluster/data
GRPC_BASE=${CLUSTER_GRPC_BASE:-7400} # node n speaks gRPC on 127.0.0.1:7400+n
HTTP_BASE=${CLUSTER_HTTP_BASE:-7500} # and serves metrics and health on 127.0.0.1:7500+n
RUST_MINIMUM=100 # the minor version: Cargo.toml has rust-version 1.100
NODE_MINIMUM=26

if [ -t 2 ]; then BOLD=$'\e[1m' DIM=$'\e[2m' PLAIN=$'\e[0m'; else BOLD='' DIM='' PLAIN=''; fi

say() { printf '%s\n' "$*" >&2; }
step() { printf '%s==>%s %s\n' "$BOLD" "$PLAIN" "$*" >&2; }
fail() { printf 'error: %s\n' "$*" >&2; exit 1; }

install_packages() {
  export DEBIAN_FRONTEND=noninteractive
  apt-get install -y -q --no-install-recommends "$@" >/dev/null 2>&1 ||
    { apt-get update -q >/dev/null && apt-get install -y -q --no-install-recommends "$@" >/dev/null; }
}

# Gives the builds of this script, and of those that it starts, the cargo feature `kafka`. Packages and slices have it.
with_kafka() { export CLUSTER_FEATURES=kafka; }

# Prints the licences of librdkafka and of the code that it bundles.
kafka_notices() {
  local version files
  version=$(sed -n '/^name = "rdkafka-sys"/{n;s/^version = "\(.*\)"/\1/p}' "$ROOT/Cargo.lock")
  files=("${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"rdkafka-sys-$version"/librdkafka/LICENSES.txt)
  cat "${files[0]}" || fail "the licences of librdkafka are missing: run cargo fetch"
}

# Installs what a bare Debian machine lacks for the build, or says what to install.
prerequisites() {
  local missing=()
  # g++ works too, but takes twice as long. It is accepted where nothing can be installed.
  command -v clang++ >/dev/null || { [ "$(id -u)" != 0 ] && command -v g++ >/dev/null; } || missing+=(clang)
  command -v make >/dev/null || missing+=(make)
  ls /usr/lib/llvm-*/lib/libclang.so* /usr/lib/*/libclang*.so* >/dev/null 2>&1 || [ -n "${LIBCLANG_PATH:-}" ] || missing+=(libclang-dev)
  [[ ${CLUSTER_FEATURES:-} != *kafka* ]] || pkg-config --exists openssl zlib 2>/dev/null || missing+=(libssl-dev pkg-config zlib1g-dev)
  if [ ${#missing[@]} -gt 0 ]; then
    if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
      step "installing ${missing[*]} (for the libraries in C and C++)"
      install_packages "${missing[@]}" || fail "apt-get could not install ${missing[*]}; install them and run this again"
    else
      fail "missing: ${missing[*]}. As root: apt-get install ${missing[*]}"
    fi
  fi
  [ -f "$HOME/.cargo/env" ] && . "$HOME/.cargo/env"
  command -v cargo >/dev/null || fail "cargo is missing: install Rust 1.$RUST_MINIMUM or newer from https://rustup.rs"
  local minor
  minor=$(rustc --version | sed -n 's/^rustc 1\.\([0-9]*\)\..*/\1/p')
  [ "${minor:-0}" -ge "$RUST_MINIMUM" ] || fail "Rust 1.$RUST_MINIMUM or newer is needed, this is $(rustc --version)"
}

# Installs the programs that the tests use: Python, Go and Java for clients, a browser for the console, promtool,
# proxies, databases, an emulator.
test_prerequisites() {
  local missing=() pair
  python3 -c 'import ensurepip, venv' 2>/dev/null || missing+=(python3 python3-venv)
  for pair in chromium:chromium chromedriver:chromium-driver curl:curl jq:jq openssl:openssl shellcheck:shellcheck dpkg-shlibdeps:dpkg-dev gcc:gcc qemu-x86_64:qemu-user \
    ss:iproute2 go:golang-go javac:default-jdk-headless; do
    command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}")
  done
  # Debian's Node.js is too old.
  node -e "process.exitCode = +(parseInt(process.versions.node) < $NODE_MINIMUM)" 2>/dev/null ||
    say "note: the tests of TypeScript need Node.js $NODE_MINIMUM or newer; install it from https://nodejs.org"
  local tools=${XDG_CACHE_HOME:-$HOME/.cache}/trivet/tools
  export PATH=$PATH:$tools/usr/bin:$tools/usr/sbin
  command -v apt-get >/dev/null || return 0
  if [ ${#missing[@]} -gt 0 ] && [ "$(id -u)" = 0 ]; then
    step "installing ${missing[*]} (for the tests)"
    install_packages "${missing[@]}" || say "note: apt-get could not install ${missing[*]}"
  fi
  # The package is only unpacked, because installing it would start a server. Newer systems have promtool in a package
  # of its own.
  command -v promtool >/dev/null || (
    mkdir -p "$tools" && cd "$tools" && { apt-get download -q promtool || apt-get download -q prometheus; } &&
      dpkg-deb --extract ./*.deb . && rm ./*.deb
  ) >/dev/null 2>&1 || say "note: promtool is missing; it comes with Prometheus"
  local proxy
  for proxy in haproxy nginx; do
    command -v $proxy >/dev/null || unpack_packages usr/sbin/$proxy $proxy || say "note: $proxy is missing"
  done
  install_mariadb || say "note: MariaDB is missing"
  install_postgres || say "note: PostgreSQL is missing"
  install_pgbouncer || say "note: PgBouncer is missing"
}

# unpack_packages PROGRAM PACKAGE…: unpacks Debian's packages in the cache, because installing them would start a server.
# Their libraries start nothing, so root installs these. Fails and removes the program if it cannot run.
unpack_packages() (
  local program=$1 tools=${XDG_CACHE_HOME:-$HOME/.cache}/trivet/tools package libraries=()
  shift
  mkdir -p "$tools" && cd "$tools" || exit 1
  apt-get download -q "$@" || { apt-get update -q && apt-get download -q "$@"; } || exit 1
  for package in "$@"; do
    dpkg-deb --extract ./"$package"_*.deb . || exit 1
    mapfile -t -O ${#libraries[@]} libraries < <(dpkg-deb --field ./"$package"_*.deb Depends | tr ',' '\n' | awk '$1 ~ /^lib/ { print $1 }')
    rm ./"$package"_*.deb
  done
  dpkg --status "${libraries[@]}" || install_packages "${libraries[@]}" || [[ $(ldd "$program") != *'not found'* ]] ||
    { rm -f "$program"; false; }
) >/dev/null 2>&1

# These provide the servers and clients that cluster/databases.py starts.
install_mariadb() {
  "$ROOT/cluster/databases.py" find mariadb >/dev/null 2>&1 || unpack_packages usr/sbin/mariadbd mariadb-server-core mariadb-client-core
}
install_postgres() {
  "$ROOT/cluster/databases.py" find postgres >/dev/null 2>&1 && return
  local version
  version=$(apt-cache depends postgresql 2>/dev/null | sed -n 's/^ *Depends: postgresql-\([0-9]*\)$/\1/p')
  unpack_packages "usr/lib/postgresql/$version/bin/postgres" "postgresql-$version" "postgresql-client-$version"
}
install_mysql() { install_from_conda mysql mysql-server=8.4 mysql-client=8.4; }
# Debian has no MySQL, and only one version of PostgreSQL.
install_database_versions() {
  install_mysql && install_from_conda postgres14 postgresql=14 && install_from_conda postgres18 postgresql=18
}
# install_from_conda ENGINE PACKAGE…
install_from_conda() {
  "$ROOT/cluster/databases.py" find "$1" ||
    micromamba create -q -y -p "${XDG_CACHE_HOME:-$HOME/.cache}/trivet/$1" --override-channels -c conda-forge "${@:2}"
} >/dev/null 2>&1

install_pgbouncer() {
  PATH=$PATH:${XDG_CACHE_HOME:-$HOME/.cache}/trivet/tools/usr/sbin command -v pgbouncer >/dev/null ||
    unpack_packages usr/sbin/pgbouncer pgbouncer
}

# The scripts of all checkouts share one target directory, so a new checkout compiles only Trivet's own crates.
build_environment() {
  export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/trivet/target}
  # make would split the path of cluster/libraries.mk, which only saves time, at each space.
  [[ $ROOT != *[[:space:]]* ]] || export MAKEFILES=${MAKEFILES:-}
  # Cargo compares only the times of files, so it would take the newer build of another checkout for this one's.
  if [ "$(cat "$CARGO_TARGET_DIR/checkout" 2>/dev/null)" != "$ROOT" ]; then
    rm -rf "$CARGO_TARGET_DIR"/*/build/{trivet,trivet-*,jepsen}/*/fingerprint
    mkdir -p "$CARGO_TARGET_DIR" && echo "$ROOT" >"$CARGO_TARGET_DIR/checkout"
  fi
}

# Incremental compilation makes a first build a quarter slower. Builds share their crates only if they agree on this.
without_incremental_compilation() { export CARGO_PROFILE_DEV_INCREMENTAL=${CARGO_PROFILE_DEV_INCREMENTAL:-false}; }

# Builds the unoptimised binary with the settings and features of tests/run, which reuses it. Sets TRIVET_BIN.
build_unoptimised_trivet() {
  prerequisites
  build_environment
  without_incremental_compilation
  step "building trivet without optimisation (the first build takes 10 to 15 minutes on two cores)"
  (cd "$ROOT" && cargo build --locked -p trivet -p trivet-one-build --bin trivet --features "${CLUSTER_FEATURES:-}") ||
    fail "the build failed"
  TRIVET_BIN=$CARGO_TARGET_DIR/debug/trivet
}

# Sets TRIVET_BIN to the given binary, or builds it.
find_or_build_trivet() {
  if [ -n "${TRIVET_BIN:-}" ]; then
    [ -x "$TRIVET_BIN" ] || fail "TRIVET_BIN=$TRIVET_BIN is not an executable file"
    return
  fi
  prerequisites
  build_environment
  step "building trivet (the first build takes 15 to 35 minutes on two cores)"
  (cd "$ROOT" && cargo build --release --locked --bin trivet --features "${CLUSTER_FEATURES:-}") || fail "the build failed"
  TRIVET_BIN=$CARGO_TARGET_DIR/release/trivet
  "$ROOT/cluster/pgo/check" "$TRIVET_BIN" || true
}

# If the cluster under $DATA is secured, nodes and commands use its node certificate.
use_certificates() { [ ! -d "$DATA/tls" ] || export TRIVET_TLS_DIR=$DATA/tls TRIVET_CERT=$DATA/tls; }

grpc_address() { echo "127.0.0.1:$((GRPC_BASE + $1))"; }
http_address() { echo "127.0.0.1:$((HTTP_BASE + $1))"; }
node_directory() { echo "$DATA/node$1"; }

# Numbers of the nodes that have a directory under $DATA, ascending.
known_nodes() {
  local directory
  for directory in "$DATA"/node[0-9]*; do
    [ -d "$directory" ] && echo "${directory##*/node}"
  done | sort -n
}

# Prints the pid of node $1 if it runs. The command line is compared, so a reused pid is never mistaken for a node.
node_pid() {
  local directory pid
  directory=$(node_directory "$1")
  pid=$(cat "$directory/pid" 2>/dev/null) || return 1
  [ -r "/proc/$pid/cmdline" ] && tr '\0' '\n' <"/proc/$pid/cmdline" | grep -qxF -- "$directory" && echo "$pid"
}

# Prints host:port,host:port,… of nodes 1 to $1.
endpoints() {
  local n list=''
  for n in $(seq 1 "$1"); do list+="${list:+,}$(grpc_address "$n")"; done
  echo "$list"
}
