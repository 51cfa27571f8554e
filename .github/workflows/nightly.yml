name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6]
    # The tests install Debian's packages, and create mounts and network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --volume /tmp --volume /var/tmp # podman cannot keep images on an overlay
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # upgrade tests build the latest release
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: make test-full SHARD=${{ matrix.shard }}/6
