package term

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

const maxSuggestions = 3

// suggestCommands returns the paths of the commands that a user may mean by an unknown word after group. The commands below it
// that list the word in SuggestFor come first, then those that have it as their name. Only without any is it taken as misspelled.
func suggestCommands(group *cobra.Command, word string) []string {
	var listing, named []string
	for queue := slices.Clone(group.Commands()); len(queue) > 0; queue = queue[1:] {
		c := queue[0]
		if !c.IsAvailableCommand() {
			continue
		}

		if slices.Contains(c.SuggestFor, word) {
			listing = append(listing, c.CommandPath())
		} else if c.Name() == word {
			named = append(named, c.CommandPath())
		}
		queue = append(queue, c.Commands()...)
	}

	if found := append(listing, named...); len(found) > 0 {
		return found[:min(len(found), maxSuggestions)]
	}

	if group.SuggestionsMinimumDistance <= 0 {
		group.SuggestionsMinimumDistance = 2
	}
	if similar := group.SuggestionsFor(word); len(similar) > 0 {
		return []string{group.CommandPath() + " " + similar[0]}
	}
	return nil
}

// listQuoted returns "a", "b" or "c". texts must not be empty.
func listQuoted(texts []string) string {
	var quoted []string
	for _, text := range texts {
		quoted = append(quoted, strconv.Quote(text))
	}

	last := len(quoted) - 1
	if last == 0 {
		return quoted[0]
	}
	return strings.Join(quoted[:last], ", ") + " or " + quoted[last]
}
