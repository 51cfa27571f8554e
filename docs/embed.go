// Package docs holds the manual, which the controller serves in its web interface.
package docs

import "embed"

// Pages holds the Markdown files of the manual.
//
//go:embed *.md */*.md
var Pages embed.FS

// Images holds the pictures of the pages, below images/.
//
//go:embed images/*.png images/*.svg
var Images embed.FS
