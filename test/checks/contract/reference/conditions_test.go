package reference_test

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// eachMatch calls found with the first group that matches, for each match in the product code of a folder.
func eachMatch(t *testing.T, folder string, pattern *regexp.Regexp, found func(path, group string)) {
	t.Helper()

	err := filepath.WalkDir(filepath.Join(root, folder), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		source, err := os.ReadFile(path)
		for _, match := range pattern.FindAllStringSubmatch(string(source), -1) {
			found(path, cmp.Or(match[1:]...))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestConditionsAreMadeOnlyByTheirKinds(t *testing.T) {
	eachMatch(t, "controller", regexp.MustCompile(`(health\.Condition\{+\s*Type:)`), func(path, literal string) {
		t.Errorf("%s has %q: declare a kind with health.Define, and call its method On", path, literal)
	})
}

// The agent cannot import the controller's declarations.
func TestEachErrorOfTheAgentHasAKind(t *testing.T) {
	reported := regexp.MustCompile(`Code: "([a-z0-9-]+)", Severity: (?:Error|"error"|string\(cassandra.Error\))|` +
		`(?:say\(Error, |\.block\w*\((?:s, )?)"([a-z0-9-]+)"`)

	count := 0
	eachMatch(t, "agent", reported, func(path, code string) {
		count++
		if !health.Declared(code) {
			t.Errorf("%s reports %s: declare it in controller/fleet/nodes/nodehealth/findings.go", path, code)
		}
	})
	if count < 30 {
		t.Errorf("found %d errors in the agent's source, want at least 30", count)
	}
}

func TestTheRunbookOfEachKindExists(t *testing.T) {
	for _, k := range health.Kinds() {
		if _, err := os.Stat(filepath.Join(root, "docs", "runbooks", k.Runbook+".md")); k.Runbook != "" && err != nil {
			t.Errorf("runbook of %s: %v", k.Type, err)
		}
	}
}
