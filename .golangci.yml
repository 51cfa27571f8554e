# Finds lost errors. `make lint` runs it through test/lint.sh, beside vet and staticcheck.
version: "2"

run:
  build-tags: [components]

linters:
  default: none
  enable: [errcheck, errorlint, nilerr, rowserrcheck, sqlclosecheck]
  settings:
    errcheck:
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
  exclusions:
    rules:
      # Cleaning up. Code that has written a file closes it itself, and checks that error.
      - linters: [errcheck]
        source: '^\s*defer .*\.(Close|Remove|RemoveAll)\('

issues:
  # Only lines that are new since this release
  new-from-rev: 3e461f37
  max-issues-per-linter: 0
  max-same-issues: 0
