#!/bin/sh
# Builds the simulator and runs seeds: whole clusters in virtual time, with injected faults. The build has its own folder, because it
# is optimised with `assert` on, contains the planted bugs (off unless --bug names one) and has no exclusivity checks at run time.
#   sim.sh               runs seeds until it is interrupted, or for MINUTES minutes, or with SEED=n only that seed
#   sim.sh test          runs 20 seeds, or SIM_SEEDS more than one; with SEED=n the same ones each time
#   sim.sh build         only builds
#   sim.sh run FLAGS     etcd-sim run FLAGS
set -eu
cd "$(dirname "$0")/.."
scratch=.build/sim
case ${1:-forever} in
forever | test | build | run) ;;
*) echo "sim: the argument is \"$1\": write test, build or run, or leave it out" >&2; exit 2 ;;
esac
Sources/Scripts/build.sh simulator -c release --scratch-path "$scratch" -Xswiftc -DPLANTED_BUGS -Xswiftc -enforce-exclusivity=unchecked \
    -Xswiftc -assert-config -Xswiftc Debug --product etcd-sim
sim=$scratch/release/etcd-sim
# An empty range of seeds prints only the summary.
"$sim" run --seeds 1..0 | grep -qx "assertions: on" || { echo "sim: this build does not evaluate assertions; check the flags in $0" >&2; exit 1; }

case ${1:-forever} in
build) ;;
test)
    first=${SEED:-$(date +%s)}
    exec "$sim" run --seeds "$first..$((first + ${SIM_SEEDS:-19}))" --keep-going
    ;;
run)
    shift
    exec "$sim" run "$@"
    ;;
*)
    if [ -n "${SEED:-}" ]; then exec "$sim" run --seed "$SEED"; fi
    first=$(date +%s)
    echo "sim: seeds from $first on"
    exec "$sim" run --seeds "$first..18446744073709551615" ${MINUTES:+--limit "${MINUTES}m"}
    ;;
esac
