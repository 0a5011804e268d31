# The Debian package, for nfpm; scripts/package sets the variables.
name: slotbench
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: database
priority: optional
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |
  Benchmark and keyset analysis for Redis-protocol clusters
  loadgen measures throughput, latency and slot migration of Redis, Valkey and
  Dragonfly clusters. slotbench-analyze reports hot slots and plans rebalances.
  slotbench-server is one node of the built-in server.
contents:
  - {src: "${FOLDER}/loadgen", dst: /usr/bin/loadgen, expand: true}
  - {src: "${FOLDER}/analyze", dst: /usr/bin/slotbench-analyze, expand: true}
  - {src: "${FOLDER}/server", dst: /usr/bin/slotbench-server, expand: true}
  - {src: "${SHELL_FILES}/man/", dst: /usr/share/man/man1/, type: tree, expand: true}
  - {src: "${SHELL_FILES}/bash/", dst: /usr/share/bash-completion/completions/, type: tree, expand: true}
  - {src: "${SHELL_FILES}/zsh/", dst: /usr/share/zsh/vendor-completions/, type: tree, expand: true}
  - {src: "${SHELL_FILES}/fish/", dst: /usr/share/fish/vendor_completions.d/, type: tree, expand: true}
  - {src: examples/, dst: /usr/share/doc/slotbench/examples/, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/slotbench/copyright}
  - {src: "${FOLDER}/THIRD_PARTY_LICENSES", dst: /usr/share/doc/slotbench/THIRD_PARTY_LICENSES, expand: true}
