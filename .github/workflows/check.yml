name: Check

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests install Debian's Prometheus, Redis and browser as root, and mount a small disk to fill it.
    container:
      image: node:26-bookworm
      # Podman's store cannot lie on the job's own overlay.
      options: --init --privileged --volume /tmp --volume /cache
      env:
        XDG_CACHE_HOME: /cache
    steps:
      - uses: actions/checkout@v7
        with:
          # The chaos lane builds the released commits.
          fetch-depth: 0
      - name: Let git read a checkout that another user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install Java and Maven, for Kafka
        run: apt-get update && apt-get install --yes --no-install-recommends default-jre-headless maven
      - name: Install Go, for the OpenTelemetry Collector and Telegraf
        uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - name: Install micromamba, for Helm, Compose, Kubernetes and actionlint
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run
