package wording

import (
	"regexp"
)

// storedSentences reads the fields back from timelines and notes, which the state holds only as text.
var storedSentences = []struct {
	stored *regexp.Regexp
	shown  string
}{
	{regexp.MustCompile(`^started \(takeover, \S+ to ([^\s)]+)\)`), "started the take-over by $1"},
	{regexp.MustCompile(`^(\S+) goes first \((\S+)\); the others follow when its clients have connected anew`),
		"$1 goes first ($2); the other nodes follow when its clients have reconnected"},
	{regexp.MustCompile(`^every gate of (\S+) holds: (\S+) begins`), "all checks of phase $1 passed; the phase is now $2"},
	{regexp.MustCompile(`^turned round:`), "rollback started:"},
	{regexp.MustCompile(`^not waited for any more: unseen:`), "gave up the check for all clients that CSM cannot see:"},
	{regexp.MustCompile(`^not waited for any more: (\S+):`), "stopped waiting for $1:"},
	{regexp.MustCompile(`^(\S+) ends its connections from before the swap, one peer after the other`),
		"$1 closes the connections that use previous certificates, one peer at a time"},
	{regexp.MustCompile(`^(\S+) could go neither forward nor back:`), "the change and its rollback both failed on $1:"},
	{regexp.MustCompile(`^(\d+ nodes?) failed, and the plan bears`), "$1 failed, and the plan allows"},
}

// History words a stored line of a timeline, or the note of a halt. It returns any other text unchanged.
func History(stored string) string {
	for _, s := range storedSentences {
		if s.stored.MatchString(stored) {
			return s.stored.ReplaceAllString(stored, s.shown)
		}
	}
	return stored
}
