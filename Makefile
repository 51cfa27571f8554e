# Cassandra Security Manager. `make help` lists what there is.
SHELL       := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
MAKEFLAGS   += --no-print-directory
# Tests, drills and linters share one build cache, with flags that compile quickly. What users install, and what is measured,
# has full optimisation. The flags also set the build tag of the tests that need more than Go.
export GOFLAGS := $(shell cat test/harness/gobuild/flags.txt)
OPTIMISED = build programs packages packages-pkcs11 release images operator-image install-terraform kms bench bench-full
$(OPTIMISED): export GOFLAGS := -trimpath -gcflags=all=-dwarf=false
# The compiler and tests in process have memory to spare. Real programs run without this setting.
LESS_GC = GOGC=400

RELEASE := $(shell cat packaging/VERSION)
# A build between releases is named by its commit: as a semantic version, v1.0.0-5-gabc would be older than v1.0.0.
VERSION ?= $(shell git describe --tags --exact-match --dirty 2>/dev/null || git describe --always --abbrev=8 --dirty --exclude '*' 2>/dev/null || echo dev)
CLI     := github.com/cassandra-security-manager/csm/shared/term
LDFLAGS  = -s -w -X $(CLI).Version=$(VERSION)
# One set of flags for programs and tests, so that nothing is compiled twice.
export CGO_ENABLED := 0
GO      := go
BUILD   := $(LESS_GC) $(GO) build -ldflags "$(LDFLAGS)"
COMPILE := env GO_LDFLAGS="$(LDFLAGS)" test/compile.sh
BIN     := build/bin
PROGRAMS = ./controller/cmd/csm-controller ./controller/cmd/csm ./agent/cmd/csm-agent
# The newest Go Cryptographic Module that has a FIPS 140-3 certificate, as the toolchain knows it (docs/guides/postquantum.md).
ifeq ($(FIPS),1)
export GOFIPS140 := certified
endif
TOOL    := go tool -modfile=$(CURDIR)/test/tools/go.mod
BUF      = "$$('$(CURDIR)/test/tool.sh' github.com/bufbuild/buf/cmd/buf 1.66.0)"
# Packages of our own code; generated code is checked by `make proto-fresh`.
PACKAGES = $(shell CGO_ENABLED=0 go list -tags components ./... | grep -v /protocol/)

.DEFAULT_GOAL := help
.PHONY: help setup build programs pkcs11 cross packages packages-pkcs11 run test test-e2e test-packages test-full model mutants race race-node race-full fuzz lint vuln proto proto-fresh java openapi generate web web-check screenshots diagrams bench bench-full drill-rotation faults contract conformance clean

# A target's text follows ## if it is for daily work, and ### otherwise.
help: ## list these targets (ALL=1: also those for integrations, drills and single checks)
	@grep -hE '^[a-z0-9-]+:.* $(if $(ALL),#+,##) ' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-17s %s\n", $$1, $$2}'

setup: ### install what any test needs, or name the command that does
	@test/setup.sh full

build: programs cross ## the three programs into build/bin, and the agent for linux/arm64 and windows/amd64 (FIPS=1: in FIPS 140-3 mode)

programs: pkcs11
	@$(COMPILE) $(BIN) $(PROGRAMS)

# The one program that needs a C compiler: it loads the PKCS#11 library of an HSM.
pkcs11:
	@mkdir -p $(BIN)
	@if command -v gcc >/dev/null; then CGO_ENABLED=1 $(BUILD) -o $(BIN)/ ./controller/cmd/csm-pkcs11; else echo "csm-pkcs11 is left out, HSMs cannot be used: it needs gcc"; fi

cross:
	GOOS=linux GOARCH=arm64 $(BUILD) -o $(BIN)/csm-agent-linux-arm64 ./agent/cmd/csm-agent
	GOOS=windows GOARCH=amd64 $(BUILD) -o $(BIN)/csm-agent-windows-amd64.exe ./agent/cmd/csm-agent

HOST_ARCH        = $(shell go env GOHOSTARCH)
PACKAGE_ARCH    ?= $(HOST_ARCH)
PACKAGE_VERSION ?= $(shell packaging/version.sh)
NFPM             = build/tools/nfpm

# csm-pkcs11 for old distributions. The tags keep C out of Go's own packages. Two builds of one commit are the same without what depends on the
# compiler's path: the build ID and C's symbols (Zig does not pass on -s).
packages-pkcs11:
	@mkdir -p $(BIN)/$(PACKAGE_ARCH)
	PACKAGE_ARCH=$(PACKAGE_ARCH) packaging/old-glibc.sh $(GO) build -tags netgo,osusergo -ldflags "$(LDFLAGS) -buildid= -extldflags=-s" -o $(BIN)/$(PACKAGE_ARCH)/ ./controller/cmd/csm-pkcs11

packages: packages-pkcs11 ## deb and rpm of the programs into build/packages (PACKAGE_ARCH=amd64|arm64); needs python3 with venv
	@mkdir -p $(BIN)/$(PACKAGE_ARCH) $(BIN)/$(HOST_ARCH) build/tools
	cd test/tools && go build -o ../../build/tools/ github.com/goreleaser/nfpm/v2/cmd/nfpm
	@[ $(PACKAGE_ARCH) = $(HOST_ARCH) ] || $(BUILD) -o $(BIN)/$(HOST_ARCH)/ $(PROGRAMS)
	GOOS=linux GOARCH=$(PACKAGE_ARCH) $(BUILD) -o $(BIN)/$(PACKAGE_ARCH)/ $(PROGRAMS)
	BINARIES=$(BIN)/$(PACKAGE_ARCH) HOST_BINARIES=$(BIN)/$(HOST_ARCH) PACKAGE_ARCH=$(PACKAGE_ARCH) PACKAGE_VERSION=$(PACKAGE_VERSION) NFPM=$(NFPM) packaging/build.sh

.PHONY: release
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
release: override VERSION = v$(RELEASE)
release: ## archives, packages, charts, SBOMs and signed checksums into build/release (SIGNING_KEY, PLATFORMS; see CONTRIBUTING.md)
	@GO_LDFLAGS="$(LDFLAGS)" packaging/release.sh $(PLATFORMS)

# Container images: docs/guides/containers.md. BASE_IMAGE and CASSANDRA_IMAGE replace their bases.
.PHONY: images test-images
IMAGES       ?= csm csm-agent csm-controller csm-controller-pkcs11 csm-cassandra
IMAGE_ARCHS  ?= amd64 arm64
IMAGE_PREFIX ?= localhost/csm/
ENGINE       ?= $(shell command -v docker >/dev/null && echo docker || echo podman)
IMAGE_ENV     = ENGINE=$(ENGINE) IMAGE_PREFIX=$(IMAGE_PREFIX) VERSION=$(VERSION)
IMAGE_PROGRAMS = $(if $(filter csm-controller%,$(IMAGES)),./controller/cmd/csm-controller) \
	$(if $(filter csm csm-cassandra,$(IMAGES)),./controller/cmd/csm) $(if $(filter csm-agent csm-cassandra,$(IMAGES)),./agent/cmd/csm-agent)

images: ## container images, with SBOMs and a vulnerability report in build/images (IMAGES, IMAGE_ARCHS); needs docker or podman, and syft
	@for tool in $(ENGINE) syft; do command -v $$tool >/dev/null || { echo "$$tool is missing: see docs/guides/containers.md"; exit 1; }; done
	@mkdir -p build/images
	@$(MAKE) vuln | tee build/images/vulnerabilities.txt
	for arch in $(IMAGE_ARCHS); do \
		mkdir -p $(BIN)/$$arch; \
		GOOS=linux GOARCH=$$arch $(BUILD) -o $(BIN)/$$arch/ $(IMAGE_PROGRAMS); \
		$(if $(filter %-pkcs11,$(IMAGES)),$(MAKE) packages-pkcs11 PACKAGE_ARCH=$$arch;) \
		$(IMAGE_ENV) deploy/images/build.sh $$arch $(BIN)/$$arch $(IMAGES); \
		$(IMAGE_ENV) deploy/images/sbom.sh $$arch build/images $(IMAGES); \
	done

test-images: setup ### build the images on local bases, and run them under podman, and the trial under Docker (root)
	CSM_TEST_FULL=1 $(TEST) -timeout 60m -count=1 ./test/interop/images

# On a terminal the demonstration stays up until Ctrl-C. STAY=1 and STAY=0 decide that themselves.
STAYING = $(if $(STAY),-stay=$(STAY))

# The demonstration is built first, so that it can start Cassandra while the programs compile. Their modules are downloaded meanwhile.
run: ## secure a real Cassandra ring under load, and renew a certificate after the leader has died (STAY=1 keeps it up)
	@test/setup.sh run
	@GOMAXPROCS=16 $(GO) list -deps $(PROGRAMS) &>/dev/null & $(COMPILE) $(BIN) ./test/cmd/demo
	@exec $(BIN)/demo -bin $(BIN) $(STAYING) $(COMPILE) $(BIN) $(PROGRAMS)

# Lint vets, so tests do not. A fixed seed keeps random walks from failing an unrelated change; test-full draws new ones.
TEST  = $(GO) test -vet=off
FIXED = RAPID_SEED=$${RAPID_SEED:-1}
# The tiers are described in CONTRIBUTING.md.
IN_PROCESS = ./agent/... ./controller/... ./shared/... ./protocol/... ./packaging/... ./test/checks/... \
	./test/cmd/... ./test/harness/... ./test/faults ./test/model/placement ./test/model/mutants ./test/model/replicas \
	./test/model/securing ./test/interop/conformance
# make test takes the folders whose code can harm a cluster, and of their tests those that need only Go.
CORE = ./agent/... ./controller/fleet/... ./controller/apps/... ./controller/pki/... ./controller/platform/consensus/... \
	./controller/platform/state/... ./shared/cassandra/... ./shared/pki/... ./shared/host/... ./test/checks/documents
TESTED = $(GO) list -find -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.TestGoFiles}} {{.XTestGoFiles}}{{end}}'
PATHS  = cut -d' ' -f1
QUICK  = $$($(TESTED) -tags= $(CORE) | $(PATHS))
# The packages that have a test which make test leaves out
SLOW   = $$($(TESTED) $(IN_PROCESS) | grep -vxF "$$($(TESTED) -tags= $(CORE); $(TESTED) ./test/checks/alerts)" | $(PATHS))
# The README's trial, which make test runs
TRIAL = TestThreeCommandsSecureAStockCassandra
E2E   = ./test/checks/alerts ./test/model ./test/e2e/...

test: ## the quick tests of all code that can harm a cluster, the checks of the docs, and the README's trial on a real Cassandra
	@test/setup.sh run
	@$(FIXED) test/quick.sh $(TRIAL) $(QUICK)

# JOBS runs tests and targets side by side: see test/cmd/jobs/README.md.
JOBS = build/tools/jobs -only '$(value ONLY)' $(if $(LIST),-list)

.PHONY: job-runner test-changed
job-runner:
	@$(GO) build -o build/tools/ ./test/cmd/jobs

test-changed: job-runner ## the tests in process that the uncommitted changes can affect (SINCE=main: all changes of a branch)
	@test/setup.sh test
	@$(FIXED) $(JOBS) -dir build/test-changed -short "$$($(TESTED) $(IN_PROCESS) | $(PATHS) | grep -v /test/checks/alerts)" -since '$(or $(SINCE),HEAD)'

test-e2e: job-runner ## the other tests in process, the models, and the main promises on real programs and components (root; BESIDE names targets to run meanwhile)
	@test/setup.sh e2e
	@$(FIXED) $(JOBS) -dir build/test-e2e -short "$(SLOW)" -long '$(E2E)' -skip $(TRIAL) -make '$(BESIDE)' -since '$(SINCE)'

test-packages: setup ### install, upgrade, downgrade, remove and purge under a real systemd (root, systemd-nspawn, debootstrap), with a real Cassandra
	CSM_TEST_FULL=1 $(TEST) -timeout 75m -count=1 -run 'UnderSystemd|TheCollection' ./test/e2e/packages

.PHONY: operator-image test-kubernetes
operator-image: ### the container image of the Kubernetes operator (PACKAGE_ARCH=amd64|arm64); needs docker or podman
	cd deploy/operator && GOOS=linux GOARCH=$(PACKAGE_ARCH) $(GO) build -ldflags "-s -w" -o ../../build/operator/csm-operator .
	$(ENGINE) build --file deploy/operator/Containerfile --platform linux/$(PACKAGE_ARCH) --tag $(IMAGE_PREFIX)csm-operator:$(VERSION) build/operator

test-kubernetes: ### the Helm charts, securing rings in pods, the operator and cert-manager on a real kubelet (root, micromamba)
	@test/setup.sh kubernetes
	cd deploy/operator && $(GO) build -o /dev/null . && $(TEST) ./...
	CSM_TEST_FULL=1 $(TEST) -timeout 150m -count=1 -v ./test/interop/kubernetes

.PHONY: sdks install-terraform test-sdks test-terraform test-integrations lint-deploy
sdks: $(foreach language,python java typescript,build/sdk/$(language)/packed) ### the Go SDK's generated code, and the packages for Python, Java and TypeScript into build/sdk
	$(GO) run ./deploy/sdk/generate

build/sdk/%/packed: protocol/rest/openapi.yaml $(shell find deploy/sdk -type f -not -path '*/node_modules/*')
	@test/setup.sh sdks
	deploy/sdk/build.sh $* build/sdk
	@touch $@

TERRAFORM_PLUGINS ?= $(HOME)/.terraform.d/plugins
install-terraform: ### build the provider for Terraform and OpenTofu into ~/.terraform.d/plugins
	cd deploy/terraform && $(BUILD) -buildvcs=false -o "$(TERRAFORM_PLUGINS)/csm.internal/csm/csm/$(RELEASE)/$$(go env GOOS)_$$(go env GOARCH)/terraform-provider-csm$$(go env GOEXE)" .

test-sdks: sdks ### the example of each SDK against a real controller
	cd deploy/sdk/go && $(TEST) ./...
	CSM_TEST_FULL=1 $(TEST) -count=1 -timeout 30m -run TestSDK ./test/e2e/integrations

test-terraform: ### the provider with OpenTofu and Terraform against a real controller (needs micromamba)
	@test/setup.sh test
	cd deploy/terraform && $(TEST) ./...
	CSM_TEST_FULL=1 $(TEST) -count=1 -timeout 30m ./test/interop/terraform

test-integrations: test-sdks test-terraform test-images test-kubernetes test-pipelines ### SDKs, Terraform, images, Kubernetes and pipelines (root)

.PHONY: kms test-kms
kms: ### csm-kms into build/bin: the optional seal for AWS KMS, Google Cloud KMS and Azure Key Vault
	cd deploy/kms && $(BUILD) -o $(CURDIR)/$(BIN)/csm-kms .

# The cloud SDKs take minutes to compile, so only test-full builds and checks this module.
test-kms: kms ### vet, staticcheck and tests of csm-kms; `make test-full ONLY=kms` also runs it against an emulator of AWS
	@mkdir -p build/tools && cd test/tools && go build -o ../../build/tools/ honnef.co/go/tools/cmd/staticcheck
	cd deploy/kms && go vet ./... && "$(CURDIR)/build/tools/staticcheck" ./... && $(TEST) ./...

lint-deploy: ### vet and staticcheck for each Go module in deploy/ but kms
	@mkdir -p build/tools && cd test/tools && go build -o ../../build/tools/ honnef.co/go/tools/cmd/staticcheck
	@for module in $$(find deploy -name go.mod -not -path 'deploy/kms/*' -exec dirname {} \;); do \
		echo "$$module"; (cd "$$module" && go vet ./... && "$(CURDIR)/build/tools/staticcheck" ./...) || exit; \
	done

model: setup ### search the models of install and rotation, the largest too; prints the outage behind each gate
	CSM_TEST_FULL=1 $(GO) test -timeout 30m -count=1 -v ./test/model

.PHONY: test-pipelines
test-pipelines: ### the GitHub Action, the GitLab component and the Jenkins step against a real controller, and actionlint
	CSM_TEST_FULL=1 $(GO) test -timeout 20m -count=1 ./test/interop/pipelines

mutants: ## take each safety check out in turn: a test must notice (MUTANTS, NEW=1, TESTS, UPDATE=1: see test/model/mutants/README.md)
	CSM_TEST_MUTANTS='$(or $(value MUTANTS),all)' $(TEST) -timeout 4h -count=1 -v -run TestMutants ./test/model/mutants \
		-tests '$(value TESTS)' $(if $(NEW),-new) $(if $(NEW)$(UPDATE),-update)

test-full: job-runner $(if $(LIST),,setup) ## every test and drill, continuing the last run (8 hours on two cores; root). MINUTES=60, ONLY=rings,drill, SINCE=main or SHARD=2/6 choose a part; LIST=1 only lists
	@exec $(JOBS) -minutes '$(or $(MINUTES),0)' -shard '$(SHARD)' -since '$(SINCE)'

# The jobs of test-full that no other target covers
.PHONY: fuzz-full test-deploy
fuzz-full:
	@test/fuzz.sh 30s all

test-deploy:
	cd deploy/sdk/go && $(TEST) ./...
	cd deploy/terraform && $(TEST) ./...
	cd deploy/operator && $(GO) build -o /dev/null . && $(TEST) ./...

# SQLite is ten times slower under the detector, so `make race` takes the features that do concurrent work. `make race-full`
# runs all packages, also those that depend on raft's timers; give it a quiet machine.
RACE_FEATURES = platform/events platform/jobs platform/stored/... keys/tlstickets keys/hsm/hsmlog keys/keyring/localkek ledger/outbox \
	access/login access/approval access/trustrule pki/issuance/signqueue pki/issuance/serverkeys pki/revocation/... fleet/agents/routing \
	apps/database apps/gateway/proxy inventory/scan/... inventory/compliance ops/notify/... ops/drill/simulate
RACE = $(addprefix ./controller/,$(RACE_FEATURES)) ./shared/... ./agent/node/... ./agent/state ./agent/connection ./agent/filewatch ./agent/probe ./agent/reload \
	./controller/platform/consensus/wal

race: ### the race detector over the packages that are quick under it
	@CGO_ENABLED=1 $(LESS_GC) $(GO) list -race -test -export $(RACE) >/dev/null
	CGO_ENABLED=1 $(TEST) -race -short -timeout 15m -p 1 $(RACE)

# CI runs this part of `make race`: the goroutines of a node share the most state, and the package needs no SQLite.
race-node:
	CGO_ENABLED=1 $(LESS_GC) $(TEST) -race -short -timeout 15m -ldflags '-s -w' ./agent/node

race-full: ### the race detector over every package but the real ring (half an hour)
	CGO_ENABLED=1 $(TEST) -race -short -timeout 60m -p 1 $$($(GO) list ./... | grep -v -e /protocol/ -e /test/)

fuzz: ### a short fuzz of every parser of outside input (FUZZTIME=10s); `test/fuzz.sh 1m all` guides each by coverage
	@test/fuzz.sh $${FUZZTIME:-10s}

lint: analyse lint-deploy lint-generated ## gofmt, vet, staticcheck, golangci-lint, buf lint, freshness of generated code

.PHONY: analyse lint-generated proto-tools
# This target writes the generated sources again, so nothing may compile beside it.
lint-generated: proto-fresh
	cd protocol && $(BUF) lint
	cd deploy/grafana && $(GO) run . && git diff --exit-code --stat -- .
	$(GO) run ./deploy/sdk/generate && git diff --exit-code --stat -- deploy/sdk/go/api controller/platform/api

# These targets only compile and analyse.
analyse lint-deploy proto-tools: export GOGC := 300

# The output of cgo names its source by the full path, but with -trimpath all checkouts share one cache entry. The checkers would
# then open the files of another checkout, which may be gone. The macro gives each checkout its own entry.
WITH_CGO = CGO_ENABLED=1 CGO_CPPFLAGS=-DCHECKOUT=$(firstword $(shell pwd | cksum))
CGO_PACKAGES = ./controller/keys/hsm/module ./controller/cmd/csm-pkcs11 ./test/cmd/bench/rawsign

analyse:
	@bad=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$bad" ]; then echo "not gofmt-ed:"; echo "$$bad"; exit 1; fi
	go vet ./...
	test/lint.sh
	$(WITH_CGO) go vet $(CGO_PACKAGES)
	@$(TOOL) staticcheck $(PACKAGES)
	$(WITH_CGO) $(TOOL) staticcheck $(CGO_PACKAGES)

vuln: ### known vulnerabilities of the dependencies (VULNDB=https://vuln.go.dev for today's reports)
	@go run ./test/checks/vuln -db "$(VULNDB)"

proto-tools:
	@mkdir -p build/tools && cd test/tools && go build -o ../../build/tools/ google.golang.org/protobuf/cmd/protoc-gen-go google.golang.org/grpc/cmd/protoc-gen-go-grpc
	@$(BUF) --version >/dev/null

proto: proto-tools ### generate code from protocol/**.proto
	cd protocol && PATH="$(CURDIR)/build/tools:$$PATH" $(BUF) generate

proto-fresh: proto
	@git diff --exit-code --stat -- protocol || { echo "generated code is stale: run make proto and commit"; exit 1; }

java: setup ### compile the agent's client of JMX (a test says when it is stale)
	$(GO) test ./agent/reload -run MadeOfItsSource -update

openapi: ### write protocol/rest/openapi.yaml from the code (a test says when it is stale)
	$(TEST) ./controller/server -run OpenAPI -update
	$(GO) run ./deploy/sdk/generate

generate: proto openapi ## write all generated code and reference pages (tests say when they are outdated)
	$(TEST) -count=1 ./test/checks/contract/reference -update
	$(MAKE) web
	cd deploy/grafana && $(GO) run .

NODE_MODULES = controller/web/node_modules/.package-lock.json
$(NODE_MODULES): controller/web/package-lock.json
	cd controller/web && npm ci --ignore-scripts --no-audit --no-fund

web: $(NODE_MODULES) ## build the web interface into controller/web/dist, which is committed (Node 26)
	cd controller/web && npm run build

web-check: $(NODE_MODULES) ## types, linter and unit tests of the web interface, and whether its built files are current
	cd controller/web && npm run check

screenshots: ### write the pictures of the README into docs/images
	@test/setup.sh e2e
	CSM_SCREENSHOTS=$(CURDIR)/docs/images CSM_TEST_FULL=1 $(TEST) -count=1 -timeout 30m -run Screenshots ./test/e2e/web

diagrams: ### draw docs/images/*.svg from their .dot files (needs Graphviz; a test says when they are outdated)
	for source in docs/images/*.dot; do \
		svg=$$(dot -Tsvg $$source) && printf '%s\n<!-- make diagrams: %s -->\n' "$$svg" "$$(sha256sum $$source)" >$${source%.dot}.svg || exit; \
	done

# docs/bench.md describes one build: the last commit that changed the programs.
BENCH = $(BIN)/bench -bin $(BIN) -page docs/bench.md -build $$(git log -1 --format=%h --abbrev=8 -- agent controller protocol shared go.mod)

bench: setup pkcs11 ## measure the figures into docs/bench.md and build/bench.json (ONLY=scan,web: only these parts)
	@mkdir -p $(BIN)
	@$(BUILD) -tags "$(TAGS)" -o $(BIN)/ $(PROGRAMS) ./test/cmd/bench ./test/faults ./test/harness/fleetsim/cmd/fleetsim
	@$(BENCH) -out build/bench.json -only "$(ONLY)"

bench-full: bench ### bench, and the figures of 10,000 agents and 30,000 renewals at once: half an hour or more, into build/bench-full.json
	@$(BENCH) -out build/bench-full.json -only large-fleet,storm

.PHONY: drill-renewal
drill-renewal: ### renew a real ring of three under load, past killed agents, spoiled keystores and a lost quorum (STAY=1 keeps it up)
	@$(COMPILE) --cassandra $(BIN) $(PROGRAMS) ./test/cmd/ringdrill
	@exec $(BIN)/ringdrill -bin $(BIN) $(STAYING)

drill-rotation: ## replace the root of a real ring of two data centres under load while things break, as a routine and as an emergency (up to 12 minutes each; STORY=emergency, DELAY=20ms between nodes)
	@$(COMPILE) --cassandra $(BIN) $(PROGRAMS) ./test/cmd/ringdrill
	@for story in $(or $(STORY),rotation emergency); do $(BIN)/ringdrill -bin $(BIN) $(STAYING) -story $$story -delay $(or $(DELAY),0) || exit; done

SEED  ?= 1
SEEDS ?= 1
AT_ONCE ?= 1
faults: ### real controllers under generated faults: SEEDS=20 runs that many, SEED=17 repeats one (root; a minute each)
	@$(COMPILE) $(BIN) ./controller/cmd/csm-controller ./test/faults
	@exec $(BIN)/faults -bin $(BIN) -seed $(SEED) -seeds $(SEEDS) -at-once $(AT_ONCE)

contract: ### record what a release promises (COMMIT=v1.2.0)
	go run ./test/checks/contract/record $(COMMIT)

# The second suite is a module of its own; -mod=mod lets it follow the versions of ours.
conformance: ### verify the certificates of NIST PKITS and BetterTLS, and print the score of each suite
	@$(GO) test -vet=off -count=1 -v ./test/interop/conformance
	@cd test/interop/conformance/bettertls && $(GO) run -mod=mod .

clean: ## remove build/
	rm -rf build
