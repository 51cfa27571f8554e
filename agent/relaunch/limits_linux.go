package relaunch

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// resources are the limits that Cassandra's manual has an operator raise.
var resources = []int{unix.RLIMIT_NOFILE, unix.RLIMIT_NPROC, unix.RLIMIT_MEMLOCK, unix.RLIMIT_AS}

var umaskLine = regexp.MustCompile(`\nUmask:\t([0-7]+)\n`)

// limits are what a process has inherited from the shell or init script that started it. They lack what could not be read.
type limits struct {
	Resources map[int]unix.Rlimit `json:",omitempty"`
	// Umask is octal.
	Umask string `json:",omitempty"`
}

func limitsOf(pid int) limits {
	l := limits{Resources: map[int]unix.Rlimit{}}
	for _, resource := range resources {
		var limit unix.Rlimit
		if unix.Prlimit(pid, resource, nil, &limit) == nil {
			l.Resources[resource] = limit
		}
	}

	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the process may have ended
	if found := umaskLine.FindSubmatch(status); found != nil {
		l.Umask = string(found[1])
	}
	return l
}

// TakeLimits gives this process the limits of a running Cassandra. Only root can raise them, so call it before giving up root.
func TakeLimits(pid int) {
	if pid != 0 {
		limitsOf(pid).apply()
	}
}

// apply sets the limits of this process, for its children. A limit that it may not raise comes as close as it can.
func (l limits) apply() {
	for resource, want := range l.Resources {
		var have syscall.Rlimit
		if syscall.Setrlimit(resource, (*syscall.Rlimit)(&want)) == nil || syscall.Getrlimit(resource, &have) != nil {
			continue
		}

		have.Cur = min(want.Cur, have.Max)
		_ = syscall.Setrlimit(resource, &have) // a start with a lower limit is better than none
	}

	if mask, err := strconv.ParseUint(l.Umask, 8, 9); err == nil {
		syscall.Umask(int(mask))
	}
}
