# What you can do with this project. Every target installs what it lacks (Debian packages through apt, a Python venv and the
# reference etcd under .build) and says so. Without apt it names what is missing.

.DEFAULT_GOAL := help
.PHONY: help up down status learner promote snapshot restore replace chaos upgrade logs image test test-system test-released test-quick test-races test-swift test-conformance test-process test-library test-proxy test-long bad-day test-dist test-arm64 test-helm test-kubernetes test-upstream sim sim-bugs fuzz release dist install bench hot-functions soak check fix generate kubernetes-fields references screenshots library-docs check-generated clean setup

# The scripts of a zip file are not executable.
$(shell [ -x Sources/Scripts/setup.sh ] || chmod +x .ci/run .ci/*.sh docker/*.sh Sources/Scripts/*.sh Sources/Executables/*/*.sh)

PYTHON := .build/venv/bin/python
# The verbs need only python3. They read variables of the command line, such as FILE, from the environment.
CLUSTER := command -v python3 >/dev/null || Sources/Scripts/setup.sh packages; python3 Sources/Scripts/cluster
PYTEST := $(PYTHON) -m pytest -c Tests/pytest.ini --rootdir Tests
# The processor of a release.
ARCH ?= $(shell dpkg --print-architecture)
BAD_DAY := PYTHONPATH=Tests/Support:Tests/BadDayTests $(PYTHON) -m badday

help: ## show this text
	@echo "make TARGET, where TARGET is one of"
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/  \1|\2/p' $(MAKEFILE_LIST) | awk -F'|' '{ printf "%-18s %s\n", $$1, $$2 }'

up: ## build and start a cluster of three members, with Docker if an engine runs, else as local processes (BOOTSTRAP=discovery or dns: the members find each other; TLS=1: all show certificates)
	@$(CLUSTER) up

status: ## show members, leader, learner and database sizes
	@$(CLUSTER) status

learner: ## add a fourth member as a learner
	@$(CLUSTER) learner

promote: ## make the learner a voting member once it has caught up
	@$(CLUSTER) promote

snapshot: ## save a snapshot of the cluster: make snapshot FILE=backup.db
	@$(CLUSTER) snapshot

restore: ## stop, restore all members offline from a snapshot, start: make restore FILE=backup.db, or by the date of a backup of etcd-backup: AT=2026-12-21T10:00 (FILE=folder: what a restore has kept; MEMBER=etcd1: only that member, while the others serve)
	@$(CLUSTER) restore

replace: ## replace a member whose disk is lost or damaged by a new, empty one: make replace MEMBER=etcd1
	@$(CLUSTER) replace

chaos: ## kill the leader while a client writes, show the client's pause and errors, and check that no acknowledged write is lost
	@$(CLUSTER) chaos

upgrade: ## replace the members' program by the present one, member by member, while a client writes (FROM=image: the image that they have now; without a cluster, one is started with it)
	@$(CLUSTER) upgrade

logs: ## show the end of each member's log
	@$(CLUSTER) logs

down: ## stop the cluster and keep its data (VOLUMES=1 removes it, and leaves backups and what restores have kept alone)
	@$(CLUSTER) down

image: ## build the container images etcd-swift:latest and etcd-swift:compat from local executables; no registry is needed
	@Sources/Scripts/setup.sh packages docker
	@Sources/Scripts/release.sh etcd-suite
	@$(CLUSTER) image

test: ## checks, unit tests, a short simulation, the comparison with the official etcd and the three stories, with one debug build (SEED=n: other random cases)
	@echo "make test takes about 17 minutes on two cores, and 7 once it has built."
	@Sources/Scripts/setup.sh packages tools
	@python3 .ci/run-tests.py

test-quick: test

test-system: ## the other tests, with the optimized build: crashes, full disks, partitions, containers, packages, the console, the library, bad days; needs root, and installs Docker, systemd and Chromium
	@echo "make test-system takes about an hour on two cores."
	@Sources/Scripts/setup.sh packages programs docker
	@python3 .ci/run-tests.py system

test-released: release ## run the process and library tests of an earlier commit, unchanged, against today's programs (RELEASED=commit; ONLY="confd or proxy": the tests that pytest's -k selects)
	@Sources/Scripts/setup.sh tests docker
	@$(PYTHON) Tests/ReleasedTests/run.py "$${RELEASED:-d961d0b9}" -k "$$ONLY"

test-races: ## run members under ThreadSanitizer (its own build)
	@Sources/Scripts/setup.sh packages tests
	@.ci/races.sh

test-swift: ## run only the unit tests
	@Sources/Scripts/setup.sh packages tools reference
	@.ci/debug-build.sh
	swift test --skip-build --disable-xctest

test-conformance: release ## compare ours with the official etcd and etcdctl
	@Sources/Scripts/setup.sh tests
	$(PYTEST) Tests/ConformanceTests

test-proxy: release ## compare ours with the official etcd again, with etcd-proxy before it, in each of its modes (about half an hour)
	@Sources/Scripts/setup.sh tests
	for mode in grpc http gateway; do THROUGH=$$mode $(PYTEST) Tests/ConformanceTests || exit 1; done

test-dist: dist ## install the release in minimal Debian machines and follow the manual; also takeover from Debian's etcd, upgrade, purge, lintian, the images, and `docker compose up` in a fresh clone (SWIFT_IMAGE_TOOL=program: makes the Dockerfile's base where no registry has it)
	@Sources/Scripts/setup.sh tests docker lintian slirp4netns
	RELEASE_FOR="$(ARCH)" PACKAGES=.build/packages SWIFT_IMAGE_TOOL="$(SWIFT_IMAGE_TOOL)" $(PYTEST) --noconftest -o "pythonpath=Support ProcessTests ProcessTests/Deployment" Tests/ProcessTests/Deployment/test_release.py Tests/DistTests

test-arm64: ## on x86-64: build for arm64, and run its unit tests, the stories and a cluster of both processors under emulation (its own builds)
	@Sources/Scripts/setup.sh packages tests for-arm64
	@Sources/Scripts/release.sh etcd
	@.ci/arm64.sh

test-helm: release ## check the Helm chart against the schemas of Kubernetes, and run it under a real kubelet with Helm 3 and 4; needs root (DRAWS=n: so many drawn sequences of steps; JOBS=n)
	@Sources/Scripts/setup.sh tests kubernetes-node
	@.ci/helm.sh
	$(PYTEST) --noconftest --ignore Tests/HelmTests/OnNode Tests/HelmTests
	Tests/HelmTests/OnNode/run.sh

test-kubernetes: release ## run a real kube-apiserver on a member, decode its snapshot, bring deleted objects back, change sites under it, and let kubeadm upgrade and roll back; needs root
	@Sources/Scripts/setup.sh tests kubernetes-api
	@.ci/kubernetes.sh
	$(PYTEST) Tests/KubernetesTests

test-upstream: $(if $(ETCD_PROGRAMS),,release) ## run the Go tests of etcd and of Kubernetes' storage, from Debian sid, against our programs and the official etcd; needs root (ONLY=^e2e/: the tests that this regular expression finds; JOBS=n; RESUME=1: continue the last run)
	@Sources/Scripts/setup.sh upstream-suites
	@Tests/UpstreamTests/build.sh e2e integration kubernetes
	@python3 Tests/UpstreamTests/run.py --only "$$ONLY" $${JOBS:+--jobs "$$JOBS"} $${RESUME:+--resume}

sim-bugs: ## show that the simulator catches each planted bug (its own build, Sources/Core/EtcdBase/PlantedBug.swift)
	@Sources/Scripts/setup.sh packages tests
	@.ci/sim.sh build
	$(PYTEST) --noconftest Tests/Core/SimulationTests/test_planted_bugs.py

test-process: release ## test real processes: kill -9, bad input, full disks, clusters with official members, containers
	@Sources/Scripts/setup.sh tests docker
	$(PYTEST) -n 4 -m "not timed" Tests/ProcessTests
	$(PYTEST) -m timed Tests/ProcessTests

test-library: release ## test the Swift library from a package outside the checkout, against ours and the official etcd
	@Sources/Scripts/setup.sh tests
	OTHER_PACKAGES=1 $(PYTEST) Tests/LibraryTests

bad-day: release ## run the whole suite through pairs of faults and operators' actions, with new seeds for ten minutes (MINUTES=n; SEED=n: only that seed, with its diary; PAIR=kill+restore; KEEP_GOING=1; JOBS=n)
	@Sources/Scripts/setup.sh tests
	@[ -n "$$SEED$$PAIR" ] || MINUTES=$${MINUTES:-10}; \
	$(BAD_DAY) $${SEED:+--seed "$$SEED"} $${PAIR:+--pair "$$PAIR"} $${MINUTES:+--minutes "$$MINUTES"} $${JOBS:+--jobs "$$JOBS"} $${KEEP_GOING:+--keep-going}

test-long: release ## test for about four hours: two hours of bad days, random operations in a mixed cluster, rounds of kill -9, 500 failovers, 200 kills each under confd, metad and the library, ranges of a gigabyte, 2,000 simulated seeds, the search for each planted bug, the stories with every compose file, 200 drawn sequences of commands
	@Sources/Scripts/setup.sh tests
	OPERATIONS=$${OPERATIONS:-300000} ROUNDS=$${ROUNDS:-1000} $(PYTEST) Tests/ProcessTests/Cluster/test_mixed_cluster.py Tests/ProcessTests/Member/test_crash.py
	SHARED_TURNS=false ROUNDS=$${ROUNDS:-200} $(PYTEST) Tests/ProcessTests/Member/test_crash.py
	SWAPS=$${SWAPS:-200} $(PYTEST) Tests/ProcessTests/Cluster/test_rollback.py
	PYTHONPATH=Tests/Support .build/venv/bin/python Tests/ProcessTests/Procedures/compare_procedures.py --runbooks --seeds 1..$${PROCEDURES:-500}
	ALL_ADVICE=1 $(PYTEST) Tests/ProcessTests/Advice Tests/ProcessTests/Tools/test_doctor.py
	SWEEP=all $(PYTEST) -n 3 --dist load Tests/ProcessTests/Disk
	.ci/earlier.sh
	KILLS=$${KILLS:-500} $(PYTEST) Tests/ProcessTests/Cluster/test_failover*.py
	KILLS=$${KILLS:-200} $(PYTEST) Tests/ProcessTests/Services/test_confd_faults.py Tests/ProcessTests/Services/test_metad_cluster.py
	KILLS=$${KILLS:-200} HOLDS=$${HOLDS:-200} $(PYTEST) Tests/LibraryTests -k "kills or busy_mirror"
	HISTORIES=$${HISTORIES:-300} $(PYTEST) Tests/ProcessTests/Services/test_backup_continuous.py -k random_revision
	HISTORIES=$${HISTORIES:-300} $(PYTEST) --noconftest -n 3 --dist load Tests/BadDayTests/test_backup_histories.py
	CHAINS=$${CHAINS:-48} $(PYTEST) Tests/ProcessTests/Member/test_tls_chains.py
	SEQUENCES=$${SEQUENCES:-150} $(PYTEST) -n 2 Tests/ConformanceTests
	SECURE=1 $(PYTEST) Tests/ConformanceTests/test_ctl_differential.py
	$(BAD_DAY) --minutes $${MINUTES:-120} --jobs 2
	MUTATIONS=$${MUTATIONS:-2000} $(MAKE) test-swift
	SIM_SEEDS=1999 .ci/sim.sh test
	$(MAKE) sim-bugs
	LARGE_VALUES=1000 $(PYTEST) Tests/ProcessTests/Member/test_long_ranges.py
	@Sources/Scripts/setup.sh docker golang-etcd-server-dev
	ALL_WAYS=1 $(PYTEST) Tests/ProcessTests/Deployment/test_docker_stories.py Tests/ProcessTests/Deployment/test_docker.py -k "stories or last_copy"
	ALL_WAYS=1 $(PYTEST) Tests/ProcessTests/Deployment/test_compose_project.py Tests/ProcessTests/Deployment/test_connect_page.py
	DRAWS=$${DRAWS:-100} STEPS=$${STEPS:-6} $(PYTEST) -n 4 --dist load Tests/ProcessTests/Deployment/test_drawn_commands.py

sim: ## simulate whole clusters with injected faults, seed after seed until interrupted (SEED=n: only that seed)
	@Sources/Scripts/setup.sh packages
	@.ci/sim.sh

fuzz: ## search for bytes from outside that break a rule, ten minutes for each door (MINUTES=n; TARGET=wal: only that one)
	@Sources/Scripts/setup.sh packages
	@.ci/fuzz.sh

release: ## build all executables, static and stripped, into .build/dist
	@Sources/Scripts/setup.sh packages
	@Sources/Scripts/release.sh

dist: ## build a release into .build/packages: archive, .deb, both images, SPDX list, notices, checksums (ARCH=amd64 or arm64; MAINTAINER="Name <address>" for the .deb; SIGNING_KEY=fingerprint signs the checksums)
	@Sources/Scripts/setup.sh packages "for-$(ARCH)"
	@RELEASE_FOR="$(ARCH)" Sources/Scripts/release.sh etcd-suite
	@rm -rf .build/packages
	@RELEASE_FOR="$(ARCH)" python3 Sources/Scripts/dist/build.py .build/packages

# Under sudo the toolchain is seldom in PATH: then it installs what `make release` has built.
install: ## build and install the programs, the unit, manual pages and completions (PREFIX=/usr/local; DESTDIR=folder: below that folder)
	@if command -v swift >/dev/null; then Sources/Scripts/setup.sh packages && Sources/Scripts/release.sh etcd-suite; fi
	@python3 Sources/Scripts/dist/install.py

# Each script ends with 3 if ONLY selects none of its rows.
bench: release ## measure ours, the official etcd and the machine itself, and print four tables: full load, ordinary rates with slow disks and links, real pods, and every call (QUICK=1; ONLY="put, 1 client": the rows with this text, or with one of several between vertical bars; KEYS=40000000; TRIALS=50: of each failover; GIGABYTES=1: of pods)
	@Sources/Scripts/setup.sh tests zookeeper
	@$(PYTHON) Tests/Benchmark/bench.py $${QUICK:+--quick} --only "$$ONLY" $${KEYS:+--keys "$$KEYS"} $${TRIALS:+--trials "$$TRIALS"}; first=$$?; \
	case $$first in 0 | 3) ;; *) exit $$first ;; esac; \
	$(PYTHON) Tests/Benchmark/ordinary/run.py $${QUICK:+--quick} --only "$$ONLY"; second=$$?; \
	$(PYTHON) Tests/Benchmark/pods/run.py $${QUICK:+--quick} --only "$$ONLY" $${GIGABYTES:+--gigabytes "$$GIGABYTES"}; third=$$?; \
	$(PYTHON) Tests/Benchmark/calls/run.py $${QUICK:+--rounds 1} --only "$$ONLY"; fourth=$$?; \
	case $$first$$second$$third$$fourth in 3333) exit 3 ;; [03][03][03][03]) ;; *) exit 1 ;; esac

hot-functions: ## list the functions that a single client needs, which the linker puts side by side (needs Valgrind)
	@Sources/Scripts/setup.sh packages tests
	@Sources/Scripts/release.sh etcd
	$(PYTHON) Tests/Benchmark/hot_functions.py .build/static/release/etcd

soak: release ## load one member for 30 minutes, and check that memory stays flat and no request waits (MINUTES=n)
	@Sources/Scripts/setup.sh tests
	@$(PYTHON) Tests/Benchmark/soak.py --minutes $${MINUTES:-30}

check: ## check the format of Swift, lint and types of Python, and lint of shell and JavaScript
	@Sources/Scripts/setup.sh packages tools venv
	@.ci/format.sh check

fix: ## format what `make check` complains about
	@Sources/Scripts/setup.sh venv
	@.ci/format.sh fix

generate: ## make Sources/Core/EtcdWire/Generated from Sources/Core/EtcdWire/Protos
	@Sources/Scripts/setup.sh packages tools
	@.ci/debug-build.sh --product wire-generator
	Sources/Executables/wire-generator/generate.sh

kubernetes-fields: ## renew the table of the fields of Kubernetes' objects from the packages of Debian sid
	@rm -rf .build/kubernetes-api
	@Sources/Scripts/setup.sh packages kubernetes-api
	python3 Sources/Scripts/kubernetes_fields.py

references: ## write the manual's pages of flags, metrics and alerts from the built programs and the rules
	@Sources/Scripts/setup.sh packages venv
	@Sources/Scripts/release.sh etcd-suite
	$(PYTHON) Tests/Support/references.py

screenshots: release ## take the screenshots of the console in docs/images again (three minutes)
	$(PYTHON) Tests/Support/screenshots.py

library-docs: ## make the DocC pages of the Swift library in .build/library-docs
	@Sources/Scripts/setup.sh packages
	@.ci/debug-build.sh --target Etcd
	.ci/library-docs.sh .build/debug .build/library-docs

check-generated: ## fail if Sources/Core/EtcdWire/Generated is not what the .proto files make
	@Sources/Scripts/setup.sh packages tools
	@.ci/debug-build.sh --product wire-generator
	Sources/Executables/wire-generator/generate.sh --check

setup: ## install all that the other targets need
	@Sources/Scripts/setup.sh packages tests

clean: ## stop the cluster and remove everything that was built; its data stays (make down VOLUMES=1 removes it)
	-@$(CLUSTER) down
	find .build -mindepth 1 -maxdepth 1 ! -name run -exec rm -rf {} +
