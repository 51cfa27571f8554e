package documents

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/docs"
)

var (
	generatedTable = regexp.MustCompile(`(?s)<!-- \w+\.yaml: written by.*?<!-- end of`)
	codeBlock      = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	headingLine    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor    = regexp.MustCompile(`[^\w -]`)
	relativeLink   = regexp.MustCompile(`\]\(([^):\s]+)\)`)
	earlierRelease = regexp.MustCompile(`(?i)\b(?:release|agents? of|from|than) (?:0\.[1-5]|1\.0\.0)\b|\b(?:earlier|older) (?:release|agent)`)
)

// writtenPages returns the pages of the manual by path, without what a program generates.
func writtenPages(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	err := fs.WalkDir(docs.Pages, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		text, err := docs.Pages.ReadFile(name)
		if !strings.Contains(string(text), "<!-- Written by `make generate`") {
			pages[name] = generatedTable.ReplaceAllString(string(text), "")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// leadsSomewhere reports whether an address names a file, and one of its headings if it has an anchor.
func leadsSomewhere(address string) bool {
	name, anchor, _ := strings.Cut(address, "#")
	if anchor == "" {
		_, err := os.Stat(name)
		return err == nil
	}

	text, err := os.ReadFile(name)
	headings := headingLine.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1)
	return err == nil && slices.ContainsFunc(headings, func(h []string) bool {
		return anchor == strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")
	})
}

// brokenLinks returns the relative links of the file's text that lead nowhere.
func brokenLinks(file, text string) (broken []string) {
	for _, link := range relativeLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		address := path.Dir(file) + "/" + link[1]
		if strings.HasPrefix(link[1], "#") {
			address = file + link[1]
		}
		if !leadsSomewhere(address) {
			broken = append(broken, link[1])
		}
	}
	return broken
}

func TestTheIndexListsEachGuide(t *testing.T) {
	pages := writtenPages(t)
	for name := range pages {
		if path.Dir(name) == "guides" && !strings.Contains(pages["README.md"], "]("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

func TestEachLinkOfTheManualLeadsSomewhere(t *testing.T) {
	for name, text := range writtenPages(t) {
		for _, link := range brokenLinks("../../../docs/"+name, text) {
			t.Errorf("docs/%s links to %s, which does not exist", name, link)
		}
	}
}

func TestOnlyTheUpgradeGuideNamesEarlierReleases(t *testing.T) {
	for name, text := range writtenPages(t) {
		if found := earlierRelease.FindString(text); found != "" && name != "guides/upgrading.md" {
			t.Errorf("docs/%s says %q: move that to CHANGELOG.md", name, found)
		}
	}
}
