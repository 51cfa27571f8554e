package restart

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxOutput is how much of the end of a hook's output an error quotes, in bytes.
const maxOutput = 300

// Restart implements Host. It runs the hook without arguments, in a fixed environment.
func (s Site) Restart(ctx context.Context) error {
	hook, err := Trusted(s.Hook)
	if err != nil {
		return err
	}
	if err := CheckHookPrograms(hook); err != nil {
		return err
	}
	// A file and not a pipe: a Cassandra that the hook starts inherits it, and outlives this process.
	out, err := os.CreateTemp("", "csm-hook-")
	if err != nil {
		return fault.New(fault.Unavailable, "hook-failed", "cannot create a file for the hook's output: %v", err)
	}
	defer os.Remove(out.Name())
	defer out.Close()
	// Do not end the hook with the agent: it may have stopped Cassandra and not started it yet.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, hook)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", out, out
	cmd.Env = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "CSM_CASSANDRA_YAML=" + s.Config}
	ownGroup(cmd)
	switch err := cmd.Run(); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fault.New(fault.Unavailable, "hook-timeout", "the hook %s did not end within %s and was killed%s",
			filepath.Base(s.Hook), s.Timeout, lastLine(out))
	default:
		return fault.New(fault.Unavailable, "hook-failed", "the hook %s failed (%v)%s", filepath.Base(s.Hook), err, lastLine(out))
	}
}

func lastLine(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	end := make([]byte, maxOutput)
	n, _ := f.ReadAt(end, max(info.Size()-maxOutput, 0)) // a short read is expected
	text := strings.TrimSpace(strings.ToValidUTF8(string(end[:n]), "?"))
	if text == "" {
		return ""
	}
	return ": " + text[strings.LastIndexByte(text, '\n')+1:]
}
