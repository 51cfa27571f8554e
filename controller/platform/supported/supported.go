// Package supported decides from its version whether an agent or a csm is too old to work with this release.
//
// Only a known release is too old. A development build, which has the name "dev" or that of a commit, passes.
package supported

import (
	"slices"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// Oldest is the oldest release whose programs work with this one.
const Oldest = "1.2.0"

// untagged are the commits of the releases below Oldest. A program that was built from one has it as its version.
var untagged = []string{
	"92579f9a68a0f3275188752342f3aef2f3e1ab10",
	"0e8e2e3043163fb191a2e62b586cdf70f14133b8",
	"18a3b2831fa4f9a0f3f9290b44d3a5e134c2d9fe",
	"4038dbab054626ee09be9b105fdb7f2f98615279",
	"0548a253ab9459103ccf44b6a30b4f3258fa3075",
	"4859acb8e8a6e93da28e6129aed996495f3dd111",
	"9231b420525471de73ecd6c286b7cde4f8e663dc",
}

// oldestCommit is the commit of Oldest.
const oldestCommit = "3e461f3725862119f3537aec2c2e34721b53ccce"

// shortestCommit is the fewest digits to which git shortens a commit.
const shortestCommit = 7

// IsTooOld reports whether a program's version names a release below Oldest. The v of a number is optional.
func IsTooOld(version string) bool { return compare(version) < 0 }

// IsOldest reports whether a program's version names Oldest, or a patch of it.
func IsOldest(version string) bool { return compare(version) == 0 }

// compare orders a version relative to Oldest. A development build is newer.
func compare(version string) int {
	if commit, err := module.PseudoVersionRev(version); err == nil { // its number says nothing about its age
		return compareCommit(commit)
	}

	if number := "v" + strings.TrimPrefix(version, "v"); strings.Contains(number, ".") && semver.IsValid(number) {
		return semver.Compare(semver.MajorMinor(number), "v"+Oldest)
	}
	return compareCommit(strings.TrimSuffix(version, "-dirty"))
}

func compareCommit(commit string) int {
	abbreviates := func(full string) bool { return len(commit) >= shortestCommit && strings.HasPrefix(full, commit) }
	switch {
	case slices.ContainsFunc(untagged, abbreviates):
		return -1
	case abbreviates(oldestCommit):
		return 0
	}
	return 1
}
