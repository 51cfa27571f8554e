package cassandra

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of times in /proc/PID/stat (USER_HZ, 100 on Linux).
const clockTick = 10 * time.Millisecond

// startTime returns when the process of a /proc/PID folder started, and an ID that no other process has. Both are zero if
// the start is not known (proc(5): stat, field 22).
func startTime(dir string) (started time.Time, id string) {
	stat, _ := os.ReadFile(filepath.Join(dir, "stat"))
	uptime, _ := os.ReadFile(filepath.Join(filepath.Dir(dir), "uptime"))
	now := time.Now()
	// The second field is the program's name in parentheses, and may hold spaces.
	fields := strings.Fields(string(stat)[strings.LastIndexByte(string(stat), ')')+1:])
	seconds, _, _ := strings.Cut(string(uptime), " ")
	up, err := time.ParseDuration(seconds + "s")
	if err != nil || len(fields) < 20 {
		return time.Time{}, ""
	}
	ticks, err := strconv.ParseInt(fields[19], 10, 64)
	if err != nil {
		return time.Time{}, ""
	}
	return now.Add(time.Duration(ticks)*clockTick - up), filepath.Base(dir) + "/" + fields[19]
}
