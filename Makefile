# What you can do with this project. Every target installs what it lacks (Debian packages through apt, a Python venv and the
# reference etcd under .build) and says so. Without apt it names what is missing.
# docs/reference/performance.md, "Building", says how long builds and tests take.

.DEFAULT_GOAL := help
.PHONY: help up status logs learner promote snapshot restore replace chaos upgrade down test test-system test-swift
.PHONY: test-conformance test-proxy test-process test-library test-races test-upstream test-helm test-kubernetes test-arm64
.PHONY: test-long bad-day sim sim-bugs fuzz bench soak release image install dist test-dist setup check fix generate check-generated
.PHONY: test-failed test-s3 test-addresses test-upgrade references screenshots library-docs kubernetes-fields hot-functions clean

# The scripts of a zip file are not executable.
$(shell [ -x Sources/Scripts/setup.sh ] || chmod +x .ci/run .ci/*.sh docker/*.sh Sources/Scripts/*.sh Sources/Executables/*/*.sh)

PYTHON := .build/venv/bin/python
# The verbs need only python3. They read variables of the command line, such as FILE, from the environment.
CLUSTER := Sources/Scripts/setup.sh python-3.10 && python3 Sources/Scripts/cluster
PYTEST := $(PYTHON) -m pytest -c Tests/pytest.ini --rootdir Tests
# The processor of a release.
ARCH ?= $(shell dpkg --print-architecture)
BAD_DAY := PYTHONPATH=Tests/Support:Tests/BadDayTests $(PYTHON) -m badday

# `##@` begins a group of `make help`, and `##` gives a target its line. `make help-TARGET` adds the comment above the target.
help:
	@awk -f Sources/Scripts/help.awk $(MAKEFILE_LIST)

help-%:
	@awk -v wanted="$*" -f Sources/Scripts/help.awk $(MAKEFILE_LIST)

##@ Run

# Uses Docker if an engine runs, and local processes otherwise.
# BOOTSTRAP=discovery or dns: the members find each other.
# TLS=1: members and clients use certificates.
up: ## build and start a cluster of three members
	@$(CLUSTER) up

status: ## show members, leader, learner and database sizes
	@$(CLUSTER) status

logs: ## show the end of each member's log
	@$(CLUSTER) logs

learner: ## add a fourth member as a learner
	@$(CLUSTER) learner

promote: ## make the learner a voting member once it has caught up
	@$(CLUSTER) promote

# FILE=backup.db: the file to write.
snapshot: ## save a snapshot of the cluster
	@$(CLUSTER) snapshot

# Stops the cluster, restores all members offline, and starts it.
# FILE=backup.db: a snapshot, or a folder that an earlier restore has kept.
# AT=2026-12-21T10:00Z: the date of a backup of etcd-backup, with its time zone.
# MEMBER=etcd1: restores only that member, while the others serve.
restore: ## restore the cluster from a snapshot or a backup
	@$(CLUSTER) restore

# MEMBER=etcd1: the member to replace with a new, empty one.
replace: ## replace a member whose disk is lost or damaged
	@$(CLUSTER) replace

# Shows the client's pause and errors, and checks that no acknowledged write is lost.
chaos: ## kill the leader while a client writes
	@$(CLUSTER) chaos

# The members get the program that is built from the current sources.
# FROM=image: the image that they run now. Without a cluster, one is started with it.
upgrade: ## upgrade the members one by one while a client writes
	@$(CLUSTER) upgrade

# VOLUMES=1: removes the data. Backups, and the data that restores have kept, stay.
down: ## stop the cluster and keep its data
	@$(CLUSTER) down

##@ Test

# A MODULE in the environment may be for another program, and must not replace the whole suite.
TESTED_MODULE := $(if $(filter command line,$(origin MODULE)),$(MODULE))

# Runs `make check`, the unit tests, a short simulation, the comparison with upstream etcd and the README's examples.
# MODULE=Raft: builds and runs only the unit tests of that module.
# SEED=n: selects other random cases.
test: ## run the checks and the tests of the debug build
ifeq ($(TESTED_MODULE),)
	@rm -f .build/log/test.json .build/log/test.summary
	@Sources/Scripts/setup.sh python-3.11 packages tools
	@python3 .ci/run-tests.py
else
	@Sources/Scripts/setup.sh python-3.10 packages
	@target=$$(python3 .ci/unit_test_target.py "$$MODULE") && python3 .ci/run-tests.py unit "$$target"
endif

# Tests crashes, full disks, partitions, containers, packages, the console, the library and injected faults.
# Installs Docker, systemd and Chromium. A skipped test fails, unless Tests/allowed-skips.tsv lists its reason.
test-system: ## run the tests of the optimized build (needs root)
	@rm -f .build/log/test-system.json .build/log/test-system.summary
	@Sources/Scripts/setup.sh python-3.11 packages programs docker
	@python3 .ci/run-tests.py system

# Repeats the builds, and the tests that have not passed in the last `make test` and `make test-system`, with the same seed.
test-failed: ## rerun only what failed
	@Sources/Scripts/setup.sh python-3.11
	@python3 .ci/run-tests.py failed

test-swift: ## run all unit tests
	@Sources/Scripts/setup.sh packages tools reference
	@.ci/debug-build.sh
	swift test --skip-build --disable-xctest

test-conformance: release ## compare with upstream etcd and etcdctl
	@Sources/Scripts/setup.sh tests
	$(PYTEST) Tests/ConformanceTests

# Runs in each mode of the proxy.
test-proxy: release ## compare with upstream etcd through etcd-proxy
	@Sources/Scripts/setup.sh tests
	for mode in grpc http gateway; do THROUGH=$$mode $(PYTEST) Tests/ConformanceTests || exit 1; done

# Includes clusters with upstream members, and containers.
test-process: release ## test real processes: crashes, bad input, full disks
	@Sources/Scripts/setup.sh tests docker
	$(PYTEST) -n 4 -m "not timed" Tests/ProcessTests
	$(PYTEST) -p timed_plugin -m timed Tests/ProcessTests

# The package is outside the checkout, and runs against etcd-swift and upstream etcd.
test-library: release ## test the Swift library from another package
	@Sources/Scripts/setup.sh tests
	OTHER_PACKAGES=1 $(PYTEST) Tests/LibraryTests

# Upgrades running clusters member by member while clients write, and checks that no acknowledged write is lost.
# LAST_PROGRAMS=folder: the programs of the last release. By default they are built from the git history.
test-upgrade: $(if $(ETCD_PROGRAMS),,release) ## test a rolling upgrade from the last release
	@Sources/Scripts/setup.sh packages tools reference
	@.ci/upgrade.sh

# Makes its own build, and first checks that planted bugs are reported.
# JOBS=n: the number of test files that run at a time.
test-addresses: ## run the programs under AddressSanitizer
	@Sources/Scripts/setup.sh packages tests
	@.ci/addresses.sh

# Makes its own build, and first checks that planted bugs are reported.
test-races: ## run members under ThreadSanitizer
	@Sources/Scripts/setup.sh packages tests
	@.ci/races.sh

# Takes the tests from Debian sid, and runs them against etcd-swift and upstream etcd.
# ONLY=^e2e/: the tests that this regular expression finds.
# JOBS=n: the number of tests that run at a time.
# RESUME=1: continues the last run.
test-upstream: $(if $(ETCD_PROGRAMS),,release) ## run the Go tests of etcd and Kubernetes (needs root)
	@Sources/Scripts/setup.sh upstream-suites
	@Tests/UpstreamTests/build.sh e2e integration kubernetes
	@python3 Tests/UpstreamTests/run.py --only "$$ONLY" $${JOBS:+--jobs "$$JOBS"} $${RESUME:+--resume}

# Checks the chart against the schemas of Kubernetes, and runs it on three real kubelets with Helm 3 and 4.
# DRAWS=n: the number of random sequences of steps.
# BATCH=n: the number of sequences that run at a time and share their node faults.
# LAST_PROGRAMS=folder: the programs of the last release, for the test of the upgrade. By default, only the chart is upgraded.
# JOBS=n: the number of tests that run at a time.
test-helm: release ## check the Helm chart and run it (needs root)
	@Sources/Scripts/setup.sh tests kubernetes-node
	@.ci/helm.sh
	$(PYTEST) --noconftest --ignore Tests/HelmTests/OnNode Tests/HelmTests
	Tests/HelmTests/OnNode/run.sh

# Decodes its snapshot, restores deleted objects, switches sites, and lets kubeadm upgrade and roll back.
# Also rotates the CA, moves, rebuilds and adopts a cluster while it writes.
test-kubernetes: release ## run a real kube-apiserver on a member (needs root)
	@Sources/Scripts/setup.sh tests kubernetes-api
	@.ci/kubernetes.sh
	$(PYTEST) Tests/KubernetesTests

# Gets MinIO from conda-forge.
test-s3: release ## run the tests of backups in a bucket against MinIO
	@Sources/Scripts/setup.sh tests
	@.ci/conda.sh minio minio-server
	MINIO=$(CURDIR)/.build/minio/bin/minio $(PYTEST) -k "bucket or in_parts" Tests/ProcessTests/Services/test_backup.py Tests/ProcessTests/Services/test_backup_continuous.py

# On x86-64. Makes its own builds, and runs the unit tests, the README's examples and a cluster of both processors.
test-arm64: ## build for arm64 and test it under emulation
	@Sources/Scripts/setup.sh packages tests for-arm64
	@Sources/Scripts/release.sh etcd
	@.ci/arm64.sh

# Two hours of `make bad-day`, random operations in a mixed cluster, rounds of kill -9, 500 failovers,
# 200 kills each under confd, metad and the library, ranges of a gigabyte, 2,000 simulated seeds, the search
# for each planted bug, the README's examples with every Compose file, and 200 random sequences of commands.
test-long: release ## run the long tests
	@PYTHON="$(PYTHON)" PYTEST="$(PYTEST)" .ci/long-tests.sh

# Runs all programs through faults and operators' actions, with new seeds.
# MINUTES=n: the duration. The default is 10.
# SEED=n: runs only that seed, and prints its events.
# PAIR=kill+restore: the two operations.
# KEEP_GOING=1: continues after a failure.
# JOBS=n: the number of seeds that run at a time.
bad-day: release ## inject pairs of faults into a running deployment
	@Sources/Scripts/setup.sh tests
	@[ -n "$$SEED$$PAIR" ] || MINUTES=$${MINUTES:-10}; \
	$(BAD_DAY) $${SEED:+--seed "$$SEED"} $${PAIR:+--pair "$$PAIR"} $${MINUTES:+--minutes "$$MINUTES"} $${JOBS:+--jobs "$$JOBS"} $${KEEP_GOING:+--keep-going}

# Makes its own build, which is optimized and evaluates assertions. Each run begins with a new seed.
# MINUTES=n: stops after this time.
# SEED=n: runs only that seed.
sim: ## simulate clusters with faults until interrupted
	@Sources/Scripts/setup.sh packages
	@.ci/sim.sh

# Makes its own build. The bugs are in Sources/Core/EtcdBase/PlantedBug.swift.
sim-bugs: ## check that the simulator finds each planted bug
	@Sources/Scripts/setup.sh packages tests
	@.ci/sim.sh build
	$(PYTEST) --noconftest Tests/Core/SimulationTests/test_planted_bugs.py

# Makes its own build, with AddressSanitizer.
# MINUTES=n: the time for each fuzz target. The default is 10.
# FUZZ_SECONDS=n: that time in seconds, for a short trial.
# TARGET=wal: runs only that fuzz target.
fuzz: ## fuzz the code that reads external input
	@Sources/Scripts/setup.sh packages
	@.ci/fuzz.sh

# Prints four tables: full load, ordinary rates with slow disks and links, real pods, and every call.
# QUICK=1: makes shorter runs.
# ONLY="put, 1 client": the rows with this text. Separate several texts with vertical bars.
# KEYS=40000000: the number of keys in the large database.
# TRIALS=50: the number of trials of each failover.
# GIGABYTES=1: the total size of the pods.
bench: release ## measure etcd-swift, upstream etcd and the machine
	@Sources/Scripts/setup.sh tests zookeeper
	@PYTHON="$(PYTHON)" .ci/bench.sh

# Loads one member, and checks that memory stays flat and no request waits.
# MINUTES=n: the duration. The default is 30.
soak: release ## check memory and latency under lasting load
	@Sources/Scripts/setup.sh tests
	@$(PYTHON) Tests/Benchmark/soak.py --minutes $${MINUTES:-30}

##@ Release

release: ## build all programs, optimized and static, in .build/dist
	@Sources/Scripts/setup.sh packages
	@Sources/Scripts/release.sh

# Builds etcd-swift:latest and etcd-swift:compat from local executables. No registry is needed.
image: ## build the container images
	@Sources/Scripts/setup.sh python-3.10 packages docker
	@Sources/Scripts/release.sh etcd-suite
	@$(CLUSTER) image

# Also installs the unit, the manual pages and the completions.
# If swift is not in PATH, as is usual under sudo, it installs what `make release` has built.
# PREFIX=/usr/local: where the files will be used.
# DESTDIR=folder: installs below that folder.
install: ## build and install the programs
	@Sources/Scripts/setup.sh python-3.10
	@if command -v swift >/dev/null; then Sources/Scripts/setup.sh packages && Sources/Scripts/release.sh etcd-suite; fi
	@python3 Sources/Scripts/dist/install.py

# Builds the archive, the .deb, both images, the SPDX list, the notices and the checksums.
# ARCH=amd64 or arm64: the processor.
# MAINTAINER="Name <address>": the contact in the .deb.
# SIGNING_KEY=fingerprint: signs the checksums.
dist: ## build the files of a release in .build/packages
	@Sources/Scripts/setup.sh python-3.11 packages "for-$(ARCH)"
	@RELEASE_FOR="$(ARCH)" Sources/Scripts/release.sh etcd-suite
	@rm -rf .build/packages
	@RELEASE_FOR="$(ARCH)" python3 Sources/Scripts/dist/build.py .build/packages

# Installs the release in minimal Debian machines and follows the manual. Also tests the migration from Debian's
# etcd, upgrade, purge, lintian, the images, and `docker compose up` in a fresh clone.
# SWIFT_IMAGE_TOOL=program: builds the Dockerfile's base image if no registry has it.
test-dist: dist ## build a release and test its installation
	@Sources/Scripts/setup.sh tests docker lintian slirp4netns
	RELEASE_FOR="$(ARCH)" PACKAGES=.build/packages SWIFT_IMAGE_TOOL="$(SWIFT_IMAGE_TOOL)" $(PYTEST) --noconftest -o "pythonpath=Support ProcessTests ProcessTests/Deployment" Tests/ProcessTests/Deployment/test_release.py Tests/DistTests

##@ Maintain

setup: ## install everything that the other targets need
	@Sources/Scripts/setup.sh packages tests

# Checks the format of Swift, lint and types of Python, and lint of shell and JavaScript.
check: ## check the format, lint and types
	@Sources/Scripts/setup.sh packages tools venv
	@.ci/format.sh check

fix: ## correct the format
	@Sources/Scripts/setup.sh venv
	@.ci/format.sh fix

# Writes Sources/Core/EtcdWire*/Generated from Sources/Core/EtcdWire/Protos.
generate: ## generate Swift code from the .proto files
	@Sources/Scripts/setup.sh packages tools
	@.ci/debug-build.sh --product wire-generator
	Sources/Executables/wire-generator/generate.sh

check-generated: ## check that the generated code is up to date
	@Sources/Scripts/setup.sh packages tools
	@.ci/debug-build.sh --product wire-generator
	Sources/Executables/wire-generator/generate.sh --check

# Writes the pages of flags, metrics, alerts, chart values, doctor's findings and exit statuses.
references: ## generate the reference pages
	@Sources/Scripts/setup.sh packages venv
	@Sources/Scripts/release.sh etcd-suite
	$(PYTHON) Tests/Support/references.py

# Writes to docs/images.
screenshots: release ## retake the screenshots of the console
	$(PYTHON) Tests/Support/screenshots.py

library-docs: ## build the DocC pages in .build/library-docs
	@Sources/Scripts/setup.sh packages
	@.ci/debug-build.sh --target Etcd
	.ci/library-docs.sh .build/debug .build/library-docs

# Reads the packages of Debian sid.
kubernetes-fields: ## update the table of Kubernetes' object fields
	@rm -rf .build/kubernetes-api
	@Sources/Scripts/setup.sh packages kubernetes-api
	python3 Sources/Scripts/kubernetes_fields.py

# Lists the functions that a single client needs. Needs Valgrind.
hot-functions: ## update the list of functions that the linker groups
	@Sources/Scripts/setup.sh packages tests
	@Sources/Scripts/release.sh etcd
	$(PYTHON) Tests/Benchmark/hot_functions.py .build/static/release/etcd

# The cluster's data stays. `make down VOLUMES=1` removes it.
clean: ## stop the cluster and remove all build output
	-@$(CLUSTER) down
	find .build -mindepth 1 -maxdepth 1 ! -name run -exec rm -rf {} +
