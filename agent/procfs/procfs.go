// Package procfs is the agent's one reader of Linux's process table (proc(5)).
//
// A process may end at any moment, and other users' processes are partly hidden. So what cannot be read is empty, and no
// error. On other systems the table is empty.
package procfs

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of times in /proc/PID/stat (USER_HZ, 100 on Linux).
const clockTick = 10 * time.Millisecond

// Table is the folder of a process table. The zero value is /proc.
type Table string

// Host is the table of this host.
const Host Table = ""

func (t Table) path(names ...string) string {
	return filepath.Join(append([]string{cmp.Or(string(t), "/proc")}, names...)...)
}

func (t Table) read(names ...string) string {
	data, _ := os.ReadFile(t.path(names...))
	return string(data)
}

// BootID differs after each start of the host.
func (t Table) BootID() string { return t.read("sys", "kernel", "random", "boot_id") }

// Process is one entry of a table.
type Process struct {
	PID int
	// Args is the command line. It is empty for a zombie, and for a process that has ended.
	Args  []string
	table Table
}

// Process reads the command line of one process.
func (t Table) Process(pid int) Process {
	p := Process{PID: pid, table: t}
	p.Args = p.list("cmdline")
	return p
}

// Processes returns all processes that have a command line.
func (t Table) Processes() (all []Process) {
	entries, _ := os.ReadDir(t.path())
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if p := t.Process(pid); len(p.Args) > 0 {
			all = append(all, p)
		}
	}
	return all
}

// IsCassandra reports whether the process is a JVM that runs Cassandra's main class.
func (p Process) IsCassandra() bool { return p.NamesCassandra() && !p.isLauncher() }

// NamesCassandra reports whether the process is Cassandra, or a program that starts it and has its command line.
func (p Process) NamesCassandra() bool {
	return slices.Contains(p.Args, "org.apache.cassandra.service.CassandraDaemon")
}

// isLauncher recognises a shell, and programs such as sudo and numactl. A launcher may become the JVM, with the same PID
// and start time, but with further options or as another user.
func (p Process) isLauncher() bool {
	isJava := func(arg string) bool { return filepath.Base(arg) == "java" }
	isShell := slices.Contains([]string{"sh", "ash", "bash", "dash", "ksh", "zsh"}, filepath.Base(p.Args[0]))
	return isShell || slices.IndexFunc(p.Args, isJava) > 0
}

// Path returns the path of a file in the folder of the process.
func (p Process) Path(name string) string { return p.table.path(strconv.Itoa(p.PID), name) }

// Read returns the content of such a file.
func (p Process) Read(name string) string { return p.table.read(strconv.Itoa(p.PID), name) }

// Link returns the target of such a link, for example of cwd or exe.
func (p Process) Link(name string) string {
	target, _ := os.Readlink(p.Path(name))
	return target
}

func (p Process) list(name string) []string {
	text := p.Read(name)
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\x00"), "\x00")
}

// Environment returns the variables that the process started with, as NAME=VALUE.
func (p Process) Environment() []string { return p.list("environ") }

// Status holds the words of each line of /proc/PID/status, by the line's name.
type Status map[string][]string

// Status reads the status of the process.
func (p Process) Status() Status { return ParseStatus(p.Read("status")) }

// ParseStatus reads the format of proc_pid_status(5).
func ParseStatus(text string) Status {
	s := Status{}
	for line := range strings.Lines(text) {
		name, values, _ := strings.Cut(line, ":")
		s[name] = strings.Fields(values)
	}
	return s
}

// UID returns the effective user ID.
func (s Status) UID() (uid int, known bool) {
	if len(s["Uid"]) < 2 {
		return 0, false
	}
	uid, err := strconv.Atoi(s["Uid"][1])
	return uid, err == nil
}

// BelongsTo reports whether both the real and the effective user ID are uid.
func (s Status) BelongsTo(uid int) bool {
	effective, known := s.UID()
	return known && effective == uid && s["Uid"][0] == s["Uid"][1]
}

// InOtherPIDNamespace reports whether the process runs in a container below the one of this table.
func (s Status) InOtherPIDNamespace() bool { return len(s["NSpid"]) > 1 }

// CapNetAdmin is the number of CAP_NET_ADMIN (capabilities(7)).
const CapNetAdmin = 12

// HasCapability reports whether a capability is effective.
func (s Status) HasCapability(number uint) bool {
	effective, err := strconv.ParseUint(strings.Join(s["CapEff"], ""), 16, 64)
	return err == nil && effective&(1<<number) != 0
}

// Start returns when the process started, and an ID that no other process has. Both are zero if the start is not known.
func (p Process) Start() (started time.Time, id string) { return p.startOf("stat") }

// startOf reads the stat file of the process, or of one of its threads.
func (p Process) startOf(file string) (started time.Time, id string) {
	const startField = 19 // field 22, counted from the one after the program's name

	stat := p.Read(file)
	seconds, _, _ := strings.Cut(p.table.read("uptime"), " ")
	now := time.Now()

	// The program's name stands in parentheses, and may hold spaces.
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	up, err := time.ParseDuration(seconds + "s")
	if err != nil || len(fields) <= startField {
		return time.Time{}, ""
	}

	ticks, err := strconv.ParseInt(fields[startField], 10, 64)
	if err != nil {
		return time.Time{}, ""
	}
	return now.Add(time.Duration(ticks)*clockTick - up), strconv.Itoa(p.PID) + "/" + fields[startField]
}

// HasLoaded reports whether the process runs code of a library with this text in its path. It is slow for Cassandra,
// whose memory map has a line for each SSTable.
func (p Process) HasLoaded(library string) (bool, error) {
	maps, err := os.Open(p.Path("maps"))
	if err != nil {
		return false, fmt.Errorf("open the memory map: %w", err)
	}

	lines, found := bufio.NewScanner(maps), false
	for !found && lines.Scan() {
		// A load that fails on a noexec mount leaves the library's read-only part in the map.
		isCode := bytes.Contains(lines.Bytes(), []byte(" r-xp "))
		found = isCode && bytes.Contains(lines.Bytes(), []byte(library))
	}
	return found, errors.Join(lines.Err(), maps.Close())
}
