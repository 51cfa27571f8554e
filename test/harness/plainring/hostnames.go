//go:build linux

package plainring

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// ownHostsVariable is set in a process that has its own mounts and host name.
const ownHostsVariable = "CSM_TEST_OWN_HOSTS"

// EnterOwnHosts starts this program again with its own mounts and host name, which Options.HostNames needs. It needs root, and
// returns nil in the new program.
func EnterOwnHosts() error {
	if os.Getenv(ownHostsVariable) != "" {
		return nil
	}

	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	args := append([]string{unshare, "--mount", "--uts"}, os.Args...)
	return syscall.Exec(unshare, args, append(os.Environ(), ownHostsVariable+"=1"))
}

// useHostNames gives the nodes the ways in which cassandra.yaml names a host. All know the seed by an alias. The second node has
// a blank address, and the others have names. So does the relay.
func (s *System) useHostNames() error {
	if os.Getenv(ownHostsVariable) == "" {
		return errors.New("host names need EnterOwnHosts")
	}

	seed := s.Ring.Nodes[0].Address
	hosts := "127.0.0.1 localhost\n"
	edits := []string{netip.AddrPortFrom(seed, ring.StoragePort).String(), "seed.example.test:7000"}
	for i, n := range s.Ring.Nodes {
		name := fmt.Sprintf("db%d.example.test", i+1)
		hosts += fmt.Sprintln(n.Address, name)
		if i == 1 {
			if err := syscall.Sethostname([]byte(name)); err != nil {
				return fmt.Errorf("set the host name: %w", err)
			}
			name = ""
		}
		edits = append(edits, fmt.Sprintln("_address:", n.Address), fmt.Sprintln("_address:", name))
	}

	hosts += fmt.Sprintln(seed, "seed.example.test")
	if s.Relay != nil {
		hosts += fmt.Sprintln(s.Relay.Address, "relay.example.test")
		edits = append(edits, fmt.Sprintln("_address:", s.Relay.Address), "_address: relay.example.test\n")
	}

	for _, n := range s.Ring.Nodes {
		if err := editFile(n.Config, strings.NewReplacer(edits...)); err != nil {
			return err
		}
	}
	return mountHosts(filepath.Join(s.Dir, "hosts"), hosts)
}

func editFile(path string, edit *strings.Replacer) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(edit.Replace(string(text))), 0o640)
}

func mountHosts(path, hosts string) error {
	if err := os.WriteFile(path, []byte(hosts), 0o644); err != nil {
		return err
	}
	if err := syscall.Mount(path, "/etc/hosts", "", syscall.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s on /etc/hosts: %w", path, err)
	}
	return nil
}
