#!/bin/sh
# The steps of `make test-long`, after the optimized build. It prints each step, and stops at the first one that fails.
set -eux
cd "$(dirname "$0")/.."
python=${PYTHON:?is not set: run make test-long}
pytest=${PYTEST:?is not set: run make test-long}

Sources/Scripts/setup.sh tests
OPERATIONS=${OPERATIONS:-300000} ROUNDS=${ROUNDS:-1000} $pytest Tests/ProcessTests/Cluster/test_mixed_cluster.py Tests/ProcessTests/Member/test_crash.py
SHARED_TURNS=false ROUNDS=${ROUNDS:-200} $pytest Tests/ProcessTests/Member/test_crash.py
SWAPS=${SWAPS:-200} $pytest Tests/ProcessTests/Cluster/test_rollback.py
PYTHONPATH=Tests/Support $python Tests/ProcessTests/Procedures/compare_procedures.py --runbooks --seeds "1..${PROCEDURES:-500}"
PYTHONPATH=Tests/Support $python Tests/ProcessTests/Slow/compare_slow.py --refresh --jobs 10 --attempts 2
ALL_ADVICE=1 $pytest Tests/ProcessTests/Advice Tests/ProcessTests/Tools/test_doctor.py
SWEEP=all $pytest -n 3 --dist load Tests/ProcessTests/Disk
.ci/earlier.sh
KILLS=${KILLS:-500} $pytest Tests/ProcessTests/Cluster/test_failover*.py
KILLS=${KILLS:-200} $pytest Tests/ProcessTests/Services/test_confd_faults.py Tests/ProcessTests/Services/test_metad_cluster.py
KILLS=${KILLS:-200} HOLDS=${HOLDS:-200} $pytest Tests/LibraryTests -k "kills or busy_mirror"
HISTORIES=${HISTORIES:-300} $pytest Tests/ProcessTests/Services/test_backup_continuous.py -k random_revision
HISTORIES=${HISTORIES:-300} $pytest --noconftest -n 3 --dist load Tests/BadDayTests/test_backup_histories.py
CHAINS=${CHAINS:-48} $pytest Tests/ProcessTests/Member/test_tls_chains.py
SEQUENCES=${SEQUENCES:-150} $pytest -n 2 Tests/ConformanceTests
SECURE=1 $pytest Tests/ConformanceTests/test_ctl_differential.py
PYTHONPATH=Tests/Support:Tests/BadDayTests $python -m badday --minutes "${MINUTES:-120}" --jobs 2
MUTATIONS=${MUTATIONS:-2000} make test-swift
SIM_SEEDS=1999 .ci/sim.sh test
make sim-bugs
MEMORY_LIMITS="64 128 512" STEPS=${STEPS:-100} $pytest Tests/ProcessTests/Cluster/test_full_memory.py
LARGE_VALUES=1000 $pytest Tests/ProcessTests/Member/test_long_ranges.py
Sources/Scripts/setup.sh docker golang-etcd-server-dev
ALL_WAYS=1 $pytest Tests/ProcessTests/Deployment/test_docker_stories.py Tests/ProcessTests/Deployment/test_docker.py -k "stories or last_copy"
ALL_WAYS=1 $pytest Tests/ProcessTests/Deployment/test_compose_project.py Tests/ProcessTests/Deployment/test_connect_page.py
ALL_WAYS=1 $pytest Tests/ProcessTests/Deployment/test_compose_examples.py Tests/ProcessTests/Deployment/test_compose_machines.py -k "backed_up or first_release"
DRAWS=${DRAWS:-100} STEPS=${STEPS:-6} $pytest -n 4 --dist load Tests/ProcessTests/Deployment/test_drawn_commands.py
