// Package docs holds the manual, which the controller serves in its web interface.
package docs

import (
	"embed"
	"regexp"
)

// Pages holds the Markdown files of the manual.
//
//go:embed *.md */*.md
var Pages embed.FS

// Images holds the pictures of the pages, below images/.
//
//go:embed images/*.png images/*.svg
var Images embed.FS

var movedRow = regexp.MustCompile("(?m)^\\| `(.+\\.md)` \\| \\[.+\\]\\((.+)\\) \\|$")

// Moved maps the former path of each page to its present path, which may have an anchor. Released alerts and messages
// print the former paths. The table at the end of the index is the only list of them.
func Moved() map[string]string {
	index, _ := Pages.ReadFile("README.md") // reading embedded files cannot fail

	moved := map[string]string{}
	for _, row := range movedRow.FindAllStringSubmatch(string(index), -1) {
		moved[row[1]] = row[2]
	}
	return moved
}
