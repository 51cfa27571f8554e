package restart

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// goneFor outlasts a fork of the JVM, during which the process table shows no single Cassandra.
	goneFor = 2 * time.Second
	// maxLogTail is how much of the end of Cassandra's log is searched, in bytes.
	maxLogTail = 256 << 10
)

// start follows one start of Cassandra.
type start struct {
	// Log is system.log, and Offset its size before the start.
	Log    string `json:"log,omitempty"`
	Offset int64  `json:"offset,omitempty"`
	// Replaced is the process from before the start, and Process the first one after it.
	Replaced  string    `json:"replaced,omitempty"`
	Process   string    `json:"process,omitempty"`
	GoneSince time.Time `json:"goneSince,omitzero"`
	Progress  progress  `json:"progress,omitzero"`
}

func newStart(log, replaced string) start {
	s := start{Log: log, Replaced: replaced}
	if info, err := os.Stat(log); err == nil {
		s.Offset = info.Size()
	}
	return s
}

// whyDead says why the start has failed, or "" while it may still succeed. The hook must have ended.
func (r *Runner) whyDead(v View) string {
	s, process := &r.Step.Start, r.process()
	if v.Up || r.inst == nil || s.Log == "" {
		return ""
	}

	if process != "" {
		if s.GoneSince = (time.Time{}); process != s.Replaced {
			s.Process = cmp.Or(s.Process, process)
		}
		if s.Process == "" || s.Process == process || !r.Step.Hooked {
			return ""
		}
		cause, _ := r.startError()
		return "Cassandra exited during its start, and was started again: " + cause
	}

	s.GoneSince = cmp.Or(s.GoneSince, v.Now)
	gone := v.Now.Sub(s.GoneSince)
	if gone < goneFor {
		return ""
	}

	// A hook may leave the start to a supervisor, so a missing process alone proves nothing at first.
	limit := r.stageLimit()
	switch cause, fatal := r.startError(); {
	case fatal || s.Process != "":
		return "Cassandra exited during its start: " + cause
	case r.Step.Hooked && gone > limit:
		return fmt.Sprintf("no Cassandra runs %s after the hook has ended: %s", limit, cause)
	}
	return ""
}

// stackTrace matches the lines that follow the message of an error.
const stackTrace = `((?:\n(?:\s|Caused by: |[a-z]+\.).*)*)`

var (
	// logError matches an error of the thread that starts Cassandra, with its stack trace. The previous process logs its
	// shutdown from other threads.
	logError  = regexp.MustCompile(`(?m)^ERROR +\[main\].*? - (.*)` + stackTrace)
	exception = regexp.MustCompile(`(?m)^(?:Caused by: )?(?:[a-z]\w*\.)+([A-Z].*)`)
)

// startError quotes the last error that Cassandra has logged during this start, with its root cause.
func (r *Runner) startError() (cause string, found bool) { return r.loggedError(logError) }

func (r *Runner) loggedError(pattern *regexp.Regexp) (cause string, found bool) {
	s := r.Step.Start
	if r.inst == nil { // the passwords to hide are not known
		return "see " + s.Log, false
	}

	text, err := readSince(s.Log, s.Offset)
	if err != nil {
		return "its log cannot be read: " + err.Error(), false
	}
	logged := pattern.FindAllStringSubmatch(text, -1)
	if len(logged) == 0 {
		return s.Log + " has no error; see the output of its service", false
	}

	last := logged[len(logged)-1]
	cause = last[1]
	if chain := exception.FindAllStringSubmatch(last[2], -1); len(chain) > 0 {
		cause += ": " + chain[len(chain)-1][1]
	}
	for _, store := range r.inst.Stores {
		for _, password := range []string{string(store.KeystorePassword), string(store.TruststorePassword)} {
			if password != "" {
				cause = strings.ReplaceAll(cause, password, "***")
			}
		}
	}
	return clip.Bytes(strings.ToValidUTF8(cause, "?"), 400) + " (" + s.Log + ")", true
}

func readSince(path string, offset int64) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if info.Size() < offset { // the log was rotated
		offset = 0
	}

	tail := make([]byte, min(info.Size()-offset, maxLogTail))
	_, err = f.ReadAt(tail, info.Size()-int64(len(tail)))
	return string(tail), err
}
