# The usual entry points. Each runs a script in scripts/, which works without make too.

.PHONY: help test test-all lint cover docs package trial trials-short

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

test: ## run the short tests
	@scripts/test

test-all: ## run all tests, the race detector, lint and packaging
	@scripts/test --all

lint: ## run go vet, staticcheck and the linters of other languages
	@scripts/lint $(PKG)
	@scripts/lint-others

cover: ## print each package's coverage by its own tests; PKG=./x/...
	@scripts/cover $(PKG)

docs: ## write the generated pages of the manual
	@scripts/docs-reference

package: ## make the packages of a release in dist/
	@scripts/package

trial: ## list the long trials; NAME=pairs ARGS='-for 2m' runs one
	@scripts/trials $(NAME) $(ARGS)

trials-short: ## run the short form of every trial
	@scripts/trials -short $(NAME)
