//go:build components

package commands_test

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const screenRows, screenColumns = 24, 80

// onScreen runs a command line in a small terminal, and returns the rows that it has written. It answers a question with an empty line.
func (u user) onScreen(line string) (rows []string) {
	u.t.Helper()
	keyboard, terminal := u.openTerminal()
	defer keyboard.Close()

	written := make(chan []byte)
	go func() {
		all, _ := io.ReadAll(keyboard) // the read fails when the terminal is closed
		written <- all
	}()
	_, err := keyboard.WriteString("\n")
	u.must(err)

	root, env := commands.Root(), u.env
	defer dismantle(root)
	g := term.Of(root)
	g.In, g.Out, g.Err, g.Env = terminal, terminal, terminal, func(key string) string { return env[key] }
	now := u.w.Log.Clock.Now()
	g.Now = func() time.Time { return now }
	term.Run(u.t.Context(), root, append(u.words(line), "--no-color"))
	u.must(terminal.Close())

	for row := range strings.SplitSeq(strings.TrimSpace(string(<-written)), "\r\n") {
		for ; len(row) > screenColumns; row = row[screenColumns:] {
			rows = append(rows, row[:screenColumns])
		}
		rows = append(rows, row)
	}
	return rows
}

func (u user) openTerminal() (keyboard, terminal *os.File) {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	u.must(err)
	fd := int(keyboard.Fd())
	u.must(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	u.must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: screenRows, Col: screenColumns}))

	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	u.must(err)
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	u.must(err)
	return keyboard, terminal
}

func TestWhatConsentDependsOnIsOnTheLastScreen(t *testing.T) {
	t.Parallel()
	u, _ := newStockNode(t, true)

	for line, wanted := range map[string][]string{
		"cluster secure dev --passwords ~/passwords.json": {"(at 127.0.0.1;", "to go on"},
		"cluster secure dev --dry-run":                    {"(at 127.0.0.1;"},
		"migration plan -c dev":                           {"to do it"},
	} {
		rows := u.onScreen(line)
		screen := strings.Join(strings.Fields(strings.Join(rows[max(len(rows)-screenRows, 0):], " ")), " ")

		for _, want := range append(wanted, "restarts:", "time:", "outage:", "clients:") {
			if !strings.Contains(screen, want) {
				t.Errorf("csm %s: got\n%s\nwant %q in the last %d rows", line, strings.Join(rows, "\n"), want, screenRows)
			}
		}
	}
}

func TestTheStatusGivesSoundControllersOneLine(t *testing.T) {
	t.Parallel()
	u, _ := newStockNode(t, false)
	u.w.BackUp()

	rows := u.onScreen("status")
	if got := rows[0]; !strings.HasPrefix(got, "CLUSTER") {
		t.Errorf("got the first row %q, want the clusters", got)
	}
	if got, want := rows[len(rows)-1], "controllers:  healthy (1 of 1 up, csm1 leads)"; !strings.HasPrefix(got, want) {
		t.Errorf("got the last row %q, want %q", got, want)
	}
	if got := strings.Join(rows, "\n"); strings.Contains(got, "degraded") {
		t.Errorf("got\n%s\nwant no degraded system for an open cluster", got)
	}

	u.wantText(strings.Join(u.onScreen("status -o wide"), "\n"), "system CA pin", "because of the cluster dev")
}
