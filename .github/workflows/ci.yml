name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The tests install Debian's packages, and create mounts and network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # upgrade tests build the latest release
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: bash .ci/run
