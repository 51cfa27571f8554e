package procfs

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// oldestThreads is how many threads JVMStart compares. The kernel lists threads in the order of their creation.
const oldestThreads = 4

// JVMStart is Start for a JVM. The time is that of the JVM itself, which cannot have read a file before.
//
// A script that becomes Java by exec keeps its start time, and may have written cassandra.yaml for seconds. But Java's launcher
// runs the JVM in a new thread, which lives as long as the process (JLI_Launch, ContinueInNewThread).
func (p Process) JVMStart() (started time.Time, id string) {
	started, id = p.Start()
	threads := p.firstThreads()
	if id == "" || len(threads) == 0 {
		return started, id
	}

	var oldest time.Time
	for _, thread := range threads {
		at, _ := p.startOf("task/" + thread + "/stat")
		if thread != strconv.Itoa(p.PID) && !at.IsZero() && (oldest.IsZero() || at.Before(oldest)) {
			oldest = at
		}
	}

	switch {
	case !oldest.IsZero():
		return oldest, id
	case len(threads) == 1 && strings.TrimSpace(p.Read("comm")) == "java": // the launcher is still loading the JVM
		return time.Now(), id
	}
	return started, id
}

func (p Process) firstThreads() []string {
	folder, err := os.Open(p.Path("task"))
	if err != nil {
		return nil
	}
	defer folder.Close()

	names, _ := folder.Readdirnames(oldestThreads) // os.ReadDir would read hundreds, and sort them as text
	return names
}
