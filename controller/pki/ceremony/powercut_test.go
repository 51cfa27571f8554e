//go:build unix

package ceremony

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
)

// TestMain doubles as the process that loses power. With CSM_TEST_MEETING set, it runs one command and kills itself
// after some writes.
func TestMain(m *testing.M) {
	if dir := os.Getenv("CSM_TEST_MEETING"); dir != "" {
		os.Exit(command(dir))
	}
	os.Exit(m.Run())
}

func command(dir string) int {
	t := &testing.T{}
	left, _ := strconv.Atoi(os.Getenv("CSM_TEST_CUT"))
	plan, _ := os.ReadFile(dir + "/root.yaml")
	witness, _ := os.ReadFile(dir + "/dora")
	m := &meeting{t: t, dir: dir, plan: string(plan), witness: string(witness), now: day0, pin: "1234", wrote: func(string) {
		if left--; left == 0 {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
	}}
	s, err := m.session(false), error(nil)
	if csr, missing := os.ReadFile(dir + "/issuer.csr"); missing == nil {
		_, err = s.Sign(context.Background(), []Order{{Kind: CASigned, Name: "issuer.csr", input: csr}})
	} else {
		_, err = s.Run(context.Background())
	}
	if err != nil {
		os.Stderr.WriteString(err.Error() + "\n")
		return 1
	}
	return 0
}

// command runs one command in a process of its own. It is false when the power was cut.
func (m *meeting) command(cut int) bool {
	m.t.Helper()
	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), "CSM_TEST_MEETING="+m.dir, "CSM_TEST_CUT="+strconv.Itoa(cut))
	out, err := c.CombinedOutput()
	var exit *exec.ExitError
	if errors.As(err, &exit) && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL {
		return false
	}
	if err != nil {
		m.t.Fatalf("cut after %d writes: %v: %s", cut, err, out)
	}
	return true
}

// survives cuts the power after each write of a run and of a signature, and runs the same command again.
func survives(t *testing.T, keep func() string) {
	steps := 0
	for cut := 1; ; cut++ {
		m := newMeeting(t, keep())
		write(t, m.path("root.yaml"), m.plan)
		write(t, m.path("dora"), m.witness)
		whole := m.command(cut)
		first := m.root()
		m.command(0)
		if first != nil && !first.Equal(m.root()) {
			t.Errorf("cut after %d writes: another root was made", cut)
		}
		write(t, m.path("issuer.csr"), string(request(t, "root eu-west 1", "").input))
		whole = m.command(cut) && whole
		m.command(0)
		if _, err := Verify(m.path("root")); err != nil {
			t.Errorf("cut after %d writes: %v", cut, err)
		}
		r, err := readRecord(m.path("root"))
		must(t, err)
		if signed := len(r.issued); signed != 1 && !whole && signed != 2 || r.root == nil {
			t.Errorf("cut after %d writes: %d certificates", cut, signed)
		}
		if whole {
			break
		}
		steps++
	}
	if steps < 8 {
		t.Errorf("the power was cut only %d times", steps)
	}
}

func TestAPowerCutAtAnyStepIsFollowedByTheSameRoot(t *testing.T) {
	t.Parallel()
	survives(t, func() string { return keepFile })
}

func TestTwoCommandsDoNotWorkInOneFolderAtOnce(t *testing.T) {
	m := newMeeting(t, keepFile)
	tried := 0
	m.wrote = func(string) {
		other := m.session(false)
		other.wrote = func(string) { t.Error("the second command wrote") }
		_, err := other.Run(t.Context())
		wantReason(t, err, "ceremony-running")
		tried++
	}
	_, err := m.session(false).Run(t.Context())
	must(t, err)
	if tried < 8 {
		t.Errorf("%d tries", tried)
	}
}
