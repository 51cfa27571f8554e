# Turns a pushed tag into a draft release. CONTRIBUTING.md has the steps.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Check that the tag is packaging/VERSION
        run: test "$GITHUB_REF_NAME" = "v$(cat packaging/VERSION)"
      - name: Check that the changelog has a section for it
        run: grep -Fx "## $(cat packaging/VERSION)" CHANGELOG.md
      - name: Check that the public key is committed
        run: openssl pkey -pubin -in packaging/release.pub
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: micromamba create -y -p "$RUNNER_TEMP/tools" -c conda-forge syft=1.44.0 kubernetes-helm=4.2.0
      - run: make vuln VULNDB=https://vuln.go.dev
      - run: PATH="$RUNNER_TEMP/tools/bin:$PATH" make release SIGNING_KEY=none
      - uses: actions/upload-artifact@v5
        with:
          name: release
          path: build/release
          if-no-files-found: error

  # A job of its own, so that no build tool or dependency runs beside the key.
  draft:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: release
          path: build/release
      - run: packaging/sign.sh <(printenv SIGNING_KEY_PEM) build/release/SHA256SUMS
        env:
          SIGNING_KEY_PEM: ${{ secrets.SIGNING_KEY_PEM }}
      - run: >-
          gh release create "$GITHUB_REF_NAME" build/release/* --draft --verify-tag --title "CSM $GITHUB_REF_NAME"
          --notes "Read the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md) before you upgrade."
        env:
          GH_TOKEN: ${{ github.token }}
