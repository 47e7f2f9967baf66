# The project's commands. `make help` lists them.
BUN_VERSION := 1.4.5
BUN = $(shell command -v bun || npx -y -p bun@$(BUN_VERSION) -c 'command -v bun')

# The names of the variables that are set on the command line. Empty in a sub-make, which cannot distinguish its own
# variables from those inherited from its parent's command line.
command_line_variables = $(if $(filter 0,$(MAKELEVEL)),$(strip $(foreach name,$(.VARIABLES),$(if $(findstring command,$(origin $(name))),$(name)))))

.PHONY: help up down start stop logs ps acceptance failover-check membership-check streams-check test test-all coverage promises simulate worlds mutants fuzz chaos \
	lint typecheck swarm swarm-down swarm-check bench bench-quick bench-report image package bun print-bun clean

help: ## print this list
	@sed -n 's/^\([a-z-]*\):.*## /  make \1	/p' Makefile | expand -t 22

up: ## start three nodes on ports 8080 to 8082, in Docker or as local processes; MORE_SECONDARIES=2: five; PORT_BASE=9080: other ports; FAILOVER=1: they elect their master; READERS=2: more to read from; STREAMS=1: Durable Streams on 8090; WHERE=docker|local
	@deploy/cluster.sh up $(command_line_variables)

down: ## stop them
	@deploy/cluster.sh down

start: ## start one node again, and wait until it answers: make start NODE=s2
	@deploy/cluster.sh start $(NODE)

stop: ## stop one node: make stop NODE=s2
	@deploy/cluster.sh stop $(NODE)

logs: ## show their logs; FOLLOW=1 keeps following
	@deploy/cluster.sh logs

ps: ## show which nodes run
	@deploy/cluster.sh ps

acceptance: node_modules ## run the self-check on a new cluster, in Docker if it is there; WHERE=docker|local
	@npm run --silent acceptance

failover-check: node_modules ## hurt members that elect their master, and check what a client was told; WHERE=docker|local
	@npm run --silent failover-check

membership-check: node_modules ## let nodes join, become members and replace lost ones, and check what a client was told; WHERE=docker|local
	@npm run --silent membership-check

streams-check: node_modules ## run the public suite of Durable Streams at a front end, while its master is killed
	@npm run --silent streams-check

test: node_modules ## run the tests of what a change usually breaks, in three minutes
	@npm run --silent test

test-all: node_modules ## run every test, in some ten minutes; fails below the required coverage, and reports it in coverage/index.html
	@npm run --silent test-all

coverage: test-all

promises: node_modules ## play what was written for earlier releases against this one: their tests, pages, programs and clients
	@npm run --silent promises

fuzz: node_modules ## run 100,000 generated cases against the parsers and the main routes; RUNS=..., SEED=... replays
	@npm run --silent fuzz

simulate: node_modules ## simulate clusters from seeds: SEEDS=10000 [FROM=1] [SECONDS=60]; print all events of one seed: SEED=42 TRACE=1; ELECTIONS=1 elects masters
	@npm run --silent simulate

worlds: node_modules ## play three members that elect their master in every way within bounds: CANDIDACIES=2 RESTARTS=2 WIPES=1
	@npm run --silent worlds

chaos: node_modules ## inject faults into real nodes, and check that nothing is lost: SECONDS=60 SEED=7 MODE=memory|disk WHERE=docker; ELECTIONS=1 elects masters
	@npm run --silent chaos

mutants: node_modules ## plant one bug at a time in the core, and check that the simulator finds it; ONLY=text selects some
	@npm run --silent mutants

bench: node_modules ## measure, compared with a bare node:http server: ONLY="throughput disk"; PEERS=1 adds Redis, etcd and NATS; RUNTIME=...
	@npm run --silent bench

bench-quick: node_modules ## measure in two minutes, on less data
	@QUICK=1 npm run --silent bench

bench-report: node_modules ## print all tables of the newest results, and draw docs/benchmark.svg; FILES="..." for others
	@npm run --silent bench:report -- $(FILES)

image: ## build the image to publish, labelled with its version and commit; IMAGE=registry/replicated-log:2
	@deploy/image.sh

package: node_modules ## make the package that npm installs: the command replicated-log and the client
	@npm pack --silent

lint: node_modules ## check format and lint rules
	@npm run --silent lint

typecheck: node_modules ## check types
	@npm run --silent typecheck

swarm: ## deploy to a Docker swarm (docker swarm init), scale or update it: make swarm MORE_SECONDARIES=2; or FAILOVER=1
	@deploy/swarm.sh up

swarm-down: ## remove the deployment from the swarm, but keep its volumes
	@deploy/swarm.sh down

swarm-check: ## check on a swarm: a killed master, scaling, members that elect another one; removes what it created
	@deploy/swarm-check.sh

bun: node_modules ## run the self-check with Bun
	@WHERE=local RUNTIME=$(BUN) npm run --silent acceptance

print-bun:
	@echo $(BUN)

clean: ## stop the cluster, and remove all generated files and the volumes of its containers
	@deploy/cluster.sh forget
	rm -rf node_modules tools/*/node_modules coverage dist replicated-log-*.tgz bench/results .cluster .env

node_modules: package-lock.json
	@node deploy/require-node.cjs
	npm ci --no-audit --no-fund
	@touch node_modules
