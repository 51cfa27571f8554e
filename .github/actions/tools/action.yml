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
    # The SDKs need these. Cassandra gets Debian's JDK 17 from test/setup.sh.
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-python@v6
      with:
        python-version: |
          3.15
          3.14
    - run: |
        apt-get update -qq && apt-get install -y --no-install-recommends maven
        mvn -B -q dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=/opt
        echo /opt/apache-maven-3.10.3/bin >>"$GITHUB_PATH"
      shell: bash
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
