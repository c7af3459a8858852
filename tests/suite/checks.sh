# shellcheck shell=bash
# The commands of the checks in checks.txt. Each runs in a subshell, and builds and installs what it needs. Sourced,
# never run.

# Tests of processes mostly wait, so each core carries two of them.
CLUSTERS_MAX=8
CLUSTERS=$((2 * $(nproc) < CLUSTERS_MAX ? 2 * $(nproc) : CLUSTERS_MAX))

cargo() { command cargo --locked "$@"; }
needs_kafka() { with_kafka && prerequisites; }

# Builds programs with the libraries of the shipped binary.
build_shipped() { needs_kafka && cargo build --release -p trivet --features trivet/kafka "$@"; }

# Sets TRIVET_BINARY to the shipped binary, unless the caller has named another.
needs_binary() {
  [ -z "${TRIVET_BINARY:-}" ] || return 0
  build_shipped --bin trivet && export TRIVET_BINARY=$CARGO_TARGET_DIR/release/trivet
}

needs_database_versions() {
  test_prerequisites
  install_database_versions || say "MySQL 8.4 or PostgreSQL 14 or 18 is missing: install micromamba, and this check installs them"
}

needs_tools() { test_prerequisites && tests/cluster/environments; }

# list_marks ARGUMENT… -- [FILTER…]: prints "NAME MARK" for each test with #[ignore = "MARK"]. The arguments select
# cargo's targets.
list_marks() {
  local targets=() ignored
  while [ "$1" != -- ]; do targets+=("$1") && shift; done
  mapfile -t ignored < <(cargo test "${targets[@]}" "$@" --list --ignored 2>/dev/null | sed -n 's/: test$//p')
  [ ${#ignored[@]} -gt 0 ] || return 0

  # A test program prints a mark only when it leaves the test out.
  cargo test "${targets[@]}" -- --exact "${ignored[@]}" 2>/dev/null | sed -n 's/^test \([^ ]*\) .* ignored, /\1 /p'
}

# Whether one of these filters can select a test of Kafka. Only a build with that feature could list them.
selects_kafka() {
  local filter names
  names=$(grep -rhs -A 1 '#\[ignore' tests/cluster/links/kafka* | sed -n 's/.*fn \([a-z0-9_]*\).*/links::kafka::\1/p')
  for filter in "$@"; do
    [[ $filter != *kafka* && $names != *"$filter"* ]] || return 0
  done
  return 1
}

# prepare_cluster_tests FILTER…: builds and installs only what the selected process tests need.
prepare_cluster_tests() {
  ! selects_kafka "$@" || needs_kafka || return 1
  local target=(--features "${CLUSTER_FEATURES:-}" --test cluster)
  cargo test "${target[@]}" --no-run || return 1

  local marks
  marks=$(list_marks "${target[@]}" -- "$@")
  ! grep -qE ' slice (costs|databases|timing)$' <<<"$marks" || test_prerequisites
  ! grep -qE ' (slice (migrations|versions)|long)$' <<<"$marks" || needs_database_versions
  ! grep -qE ' (slice tools|long)$' <<<"$marks" || needs_tools || return 1

  # These tests judge time or memory, package the binary, or have too much data or load for unoptimised nodes.
  local demanding
  demanding=$(grep -m 1 -E '_under_(faults|kills|load)| (slice (bursts|costs|timing|scale|tools)|long|a measurement)$' <<<"$marks") || return 0
  say "${demanding%% *} needs the optimised binary"
  # The tests keep the features with which they were compiled above.
  local CLUSTER_FEATURES
  needs_binary
}

# Ends a failed run of filtered process tests.
suggest_optimised_binary() {
  [ -n "${TRIVET_BINARY:-}" ] ||
    say "The nodes were unoptimised. After a timeout, run tests/run --only build, and try again with TRIVET_BINARY=$CARGO_TARGET_DIR/release/trivet"
  return 1
}

# marked_tests MARK THREADS [ARGUMENT…]: runs the tests with #[ignore = "MARK"]. The arguments select cargo's targets.
marked_tests() {
  local mark=$1
  local threads=$2
  shift 2
  [ $# -gt 0 ] || set -- --tests
  cargo test "$@" --no-run || return 1

  local marked
  mapfile -t marked < <(list_marks "$@" -- | sed -n "s/^\([^ ]*\) $mark\$/\1/p")
  [ ${#marked[@]} -gt 0 ] || fail "no test has #[ignore = \"$mark\"]"

  cargo test "$@" --no-fail-fast -- --ignored --exact --show-output --test-threads "$threads" "${marked[@]}"
}

# process_tests ARGUMENT…: runs the tests of the first tier in these targets of cargo. Unoptimised nodes wait less, so
# fewer run at once.
process_tests() { cargo test "$@" --no-fail-fast -- --show-output --test-threads $((CLUSTERS * 3 / 4)); }

# Runs tests of the simulation with the optimised libraries. Each test uses all cores.
optimised_simulation() {
  needs_kafka && cargo test --release --features kafka --test simulation -- --include-ignored --nocapture --test-threads 1 "$@"
}

# jepsen_half N: failed runs leave their results beside the logs.
jepsen_half() {
  local plan=(--short --seed 1)
  [ "$LONG" = no ] || plan=(--long)
  needs_binary && jepsen/run --all "${plan[@]}" --half "$1" --results "$LOGS/jepsen"
}

check_compile() { cargo test --tests --no-run; }
check_tidy() { cargo test --test tidy; }
check_units() { cargo test "${UNIT_PACKAGES[@]}" --no-fail-fast --lib --bins; }
check_simulation() { cargo test --test simulation; }
check_cluster() { unset TRIVET_BINARY && process_tests --test cluster; }
check_released() { unset TRIVET_BINARY && process_tests --test released; }

check_format() { cargo fmt --all -- --check; }
check_scripts() {
  local script
  while IFS= read -r script; do
    case $script:$(head -n 1 "$script") in
      *.py:* | *:'#!'*python*) python3 -c 'import ast, sys; ast.parse(open(sys.argv[1]).read())' "$script" || return 1 ;;
      *.sh:* | *:'#!'*sh) bash -n "$script" || return 1 ;;
    esac
  done < <(grep -v '^#' .config/unlinted.txt)
  python3 -B -m unittest discover --start-directory tests/suite
}
check_lint() { test_prerequisites && tests/lint; }
# These three select the same libraries, so cargo checks them once.
check_clippy() { needs_kafka && cargo clippy --workspace --all-targets --features kafka,peers -- -D warnings; }
check_no_kafka() { cargo clippy -p trivet-link -p trivet-one-build -- -D warnings; }
check_docs() { needs_kafka && RUSTDOCFLAGS="-D warnings" cargo doc --workspace --exclude jepsen --lib --features kafka,peers --no-deps; }
check_light() { cargo check -p trivet-light; }

check_build() { needs_binary; }
check_examples() { needs_binary && cargo test --doc && tests/light/run guide && tests/light/run tutorial; }
check_references() { needs_binary && tests/reference/generate; }
check_cluster_shipped() { needs_binary && process_tests --test cluster --test released; }

check_cluster_further() { needs_binary && marked_tests "slice cluster" "$CLUSTERS"; }
check_cluster_mirror() { needs_binary && marked_tests "slice mirror" "$CLUSTERS"; }
check_cluster_partial() { needs_binary && marked_tests "slice partial" $((CLUSTERS / 2)); }
check_cluster_bursts() { needs_binary && marked_tests "slice bursts" 1; }
check_cluster_owners() { needs_binary && marked_tests "slice owners" $((CLUSTERS / 2)); }
check_cluster_costs() { needs_binary && test_prerequisites && marked_tests "slice costs" $((CLUSTERS / 2)); }
check_cluster_timing() { needs_binary && test_prerequisites && marked_tests "slice timing" 1; }
check_cluster_databases() { needs_binary && test_prerequisites && marked_tests "slice databases" "$CLUSTERS"; }
check_cluster_versions() { needs_binary && needs_database_versions && marked_tests "slice versions" $((CLUSTERS / 2)); }
check_cluster_migrations() { needs_binary && needs_database_versions && marked_tests "slice migrations" $((CLUSTERS / 2)); }
check_cluster_tools() { needs_binary && needs_tools && marked_tests "slice tools" $((CLUSTERS / 2)); }
check_cluster_scale() { needs_binary && marked_tests "slice scale" 1; }
check_cluster_kafka() {
  needs_binary && needs_kafka && cargo test -p trivet-link --features kafka --lib &&
    marked_tests "slice kafka" "$CLUSTERS" --features kafka --test cluster
}
check_cluster_long() {
  needs_database_versions
  needs_binary && needs_kafka && needs_tools && marked_tests "long" 1 --features kafka --tests
}

check_kubernetes() { tests/kubernetes/run; }
check_workflows() { tests/platforms/workflows; }
check_arm64() { tests/platforms/arm64; }

check_released_data() { needs_binary && marked_tests "slice released" 1; }
check_released_rolling() { needs_binary && marked_tests "slice rolling" 1; }
check_released_upgrades() { needs_binary && test_prerequisites && marked_tests "slice upgrades" 1; }
check_released_libraries() { needs_binary && test_prerequisites && tests/released/libraries; }
check_planted() { optimised_simulation planted; }
check_units_models() { marked_tests "slice models" "$(nproc)" && cargo test -p jepsen --lib; }
check_units_peers() { cargo test -p trivet-bench --features peers --lib; }
check_jepsen_1() { jepsen_half 1; }
check_jepsen_2() { jepsen_half 2; }
check_manual() { needs_binary && test_prerequisites && tests/manual/run; }
check_previous() { needs_binary && test_prerequisites && tests/manual/previous; }
check_expressions() { needs_binary && test_prerequisites && tests/expressions/run; }
check_tpch() { needs_binary && test_prerequisites && tests/tpch/run; }

check_simulation_seeds() {
  [ "$LONG" = no ] || export TRIVET_SEEDS=${TRIVET_SEEDS:-0..5000} TRIVET_LINK_SEEDS=${TRIVET_LINK_SEEDS:-0..1000}
  optimised_simulation --skip planted --skip shop::
}

check_simulation_shop() {
  [ "$LONG" = no ] || export TRIVET_SEEDS=${TRIVET_SEEDS:-0..500}
  optimised_simulation shop::
}

# Tests each library as its users get it: packaged, and installed in an empty directory.
check_clients() {
  needs_binary && test_prerequisites && build_shipped -p trivet-driver --bin client-driver || return 1
  export TRIVET_RUST_DRIVER=$CARGO_TARGET_DIR/release/client-driver
  INSTALLED=$(mktemp -d)
  trap 'rm -rf "$INSTALLED"' EXIT

  local language
  local failed=0
  for language in python typescript; do
    mkdir "$INSTALLED/$language" && "src/sdk/$language/check" package "$INSTALLED/$language" || return 1
    "src/sdk/$language/check" test "$INSTALLED/$language" || failed=1
  done
  TRIVET_PYTHON=$INSTALLED/python/bin/python TRIVET_TYPESCRIPT_DRIVER=$INSTALLED/typescript/driver.mjs tests/clients/run || failed=1
  return $failed
}

check_administrator() {
  local seeds=0..3
  [ "$LONG" = no ] || seeds=0..20
  needs_binary && needs_database_versions && tests/administrator/run --seeds $seeds --jobs 3
}

check_operator() {
  needs_binary && test_prerequisites || return 1
  local length=()
  [ "$LONG" = no ] || length=(--long)
  tests/operator/run "${length[@]}" --save "$LOGS/operator"
}

# Only long runs fuzz with coverage, for which the library is built once more, and with inputs that are new each time.
check_fuzz() {
  [ "$LONG" = no ] || { tests/fuzz/run --seconds 600; return; }
  build_shipped -p trivet-fuzz --bins && tests/fuzz/run --built --seconds 4 --seed 1
}
