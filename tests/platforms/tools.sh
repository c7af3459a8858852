# shellcheck shell=bash
# Installs the programs of the checks in this folder from conda-forge. Sourced, never run.

# shellcheck source=../../cluster/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../cluster/lib.sh"
cd "$ROOT" || exit 1
PLATFORMS=${XDG_CACHE_HOME:-$HOME/.cache}/trivet/platforms

skip() { echo "skipped: $*"; exit 0; }

# use_packages NAME PACKAGE…: puts the programs of the packages first on the PATH.
use_packages() {
  local prefix=$PLATFORMS/$1
  if [ ! -f "$prefix/complete" ]; then
    command -v micromamba >/dev/null || skip "micromamba is missing, which installs $1"
    micromamba create -q -y -p "$prefix" --no-deps --override-channels -c conda-forge "${@:2}"
    touch "$prefix/complete"
  fi
  export PATH=$prefix/bin:$PATH
}
