#!/bin/sh
# Builds the simulator and runs seeds: whole clusters in virtual time, with injected faults. The build has its own folder, because it
# is optimised, contains the planted bugs (off unless --bug names one) and has no exclusivity checks at run time.
#   sim.sh               runs seeds until it is interrupted, or with SEED=n only that seed
#   sim.sh test          runs 20 seeds, or SIM_SEEDS more than one; with SEED=n the same ones each time
#   sim.sh build         only builds
#   sim.sh run FLAGS     etcd-sim run FLAGS
set -eu
cd "$(dirname "$0")/.."
scratch=.build/sim
Sources/Scripts/build.sh simulator -c release --scratch-path "$scratch" -Xswiftc -DPLANTED_BUGS -Xswiftc -enforce-exclusivity=unchecked --product etcd-sim
sim=$scratch/release/etcd-sim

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
    exec "$sim" run --seeds "$(date +%s)..18446744073709551615"
    ;;
esac
