name: Tools
description: Installs what test/setup.sh cannot get from Debian
runs:
  using: composite
  steps:
    # The checkout belongs to the runner's user, and the container runs as root.
    - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
