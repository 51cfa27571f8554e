//go:build linux

package secrets

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
)

// Memory is what a core dump of a running process would hold: all its writable memory. The process stands still meanwhile.
func Memory(pid int) ([]byte, error) {
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return nil, err
	}
	mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if err != nil {
		return nil, err
	}
	defer mem.Close()
	var out bytes.Buffer
	page := make([]byte, 1<<16)
	for lines := bufio.NewScanner(bytes.NewReader(maps)); lines.Scan(); {
		var from, to uint64
		var mode string
		if _, err := fmt.Sscanf(lines.Text(), "%x-%x %s", &from, &to, &mode); err != nil {
			return nil, fmt.Errorf("%q: %w", lines.Text(), err)
		}
		if !strings.HasPrefix(mode, "rw") {
			continue
		}
		for ; from < to; from += uint64(len(page)) {
			n, err := mem.ReadAt(page[:min(uint64(len(page)), to-from)], int64(from))
			if err != nil && !errors.Is(err, syscall.EIO) {
				return nil, err
			}
			if empty := bytes.Count(page[:n], []byte{0}) == n; !empty {
				out.Write(page[:n])
			}
		}
	}
	return out.Bytes(), nil
}
