//go:build linux

package hosts

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

const (
	// isolatedVariable is set in a process that has its own network and mounts. It holds the descriptor of the first network.
	isolatedVariable = "CSM_TEST_ISOLATED"
	// maxNodes is the number of addresses that have a name.
	maxNodes = 32
	// outsideNumber ends the addresses of the test itself.
	outsideNumber = 254
)

// Isolate starts this program again with its own network and mounts. It returns nil in the new program.
func Isolate() error {
	if os.Getenv(isolatedVariable) != "" {
		return nil
	}

	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	first, err := syscall.Open("/proc/self/ns/net", syscall.O_RDONLY, 0) // it stays open in the new program
	if err != nil {
		return fmt.Errorf("open the network: %w", err)
	}

	args := append([]string{unshare, "--net", "--mount"}, os.Args...)
	return syscall.Exec(unshare, args, append(os.Environ(), fmt.Sprint(isolatedVariable, "=", first)))
}

// WithDownloads runs f in the network that the program had before Isolate, so that it can fetch packages.
func WithDownloads(f func() error) error {
	descriptor := os.Getenv(isolatedVariable)
	if descriptor == "" {
		return errors.New("the program must call Isolate first")
	}

	first, err := os.Open("/proc/self/fd/" + descriptor)
	if err != nil {
		return fmt.Errorf("open the first network: %w", err)
	}
	defer first.Close()

	if err := ip(nil, "link set lo up"); err != nil { // a new release starts once, to archive its classes
		return err
	}
	return process.Within(first, f)
}

// networks returns the addresses of a host, by its number. Peers use the last one.
func (k Kind) networks(number int) []netip.Prefix {
	private := netip.MustParsePrefix(fmt.Sprintf("10.77.0.%d/24", number))
	public := netip.MustParsePrefix(fmt.Sprintf("198.51.100.%d/24", number))
	six := netip.MustParsePrefix(fmt.Sprintf("fd77::%d/64", number))

	switch k.Addressing {
	case IPv6:
		return []netip.Prefix{six}
	case DualStack:
		return []netip.Prefix{private, six}
	case Translated:
		return []netip.Prefix{private, public}
	}
	return []netip.Prefix{private}
}

// Outside is the address of the test itself, for controllers.
func (k Kind) Outside() netip.Addr { return k.networks(outsideNumber)[0].Addr() }

func (k Kind) usesNames() bool {
	return k.Addressing == Named || k.Addressing == Blank || k.Addressing == DualStack
}

func fullName(number int) string { return fmt.Sprintf("db%d.example.test", number) }

// cloudName is the name that a cloud gives an address.
func cloudName(address netip.Addr) string {
	return "ip-" + strings.NewReplacer(".", "-", ":", "-").Replace(address.String()) + ".cloud.test"
}

// hostsFile returns /etc/hosts, in which each address has a reverse name. Where cassandra.yaml has no names, a host resolves its own
// name to loopback, as on Debian.
func (k Kind) hostsFile(number int) string {
	text := "127.0.0.1 localhost\n::1 localhost ip6-localhost\n"
	if !k.usesNames() {
		text += fmt.Sprintf("127.0.1.1 db%d\n", number)
	}

	for n := 1; n <= maxNodes; n++ {
		networks := k.networks(n)
		for i, network := range networks {
			names := fmt.Sprintf("%s db%d", fullName(n), n)
			if !k.usesNames() {
				names = cloudName(network.Addr())
			} else if i < len(networks)-1 {
				names = cloudName(network.Addr()) + " " + names
			}
			text += fmt.Sprintln(network.Addr(), names)
		}
	}
	return text
}

// createNetwork makes the bridge, and gives this process the hosts' names until remove is called.
func (k Kind) createNetwork(dir string) (remove func() error, _ error) {
	commands := []string{"link add br0 type bridge", "link set br0 up"}
	if err := ip(nil, append(commands, addressCommands("br0", k.networks(outsideNumber))...)...); err != nil {
		return nil, err
	}

	path := filepath.Join(dir, "hosts")
	if err := os.WriteFile(path, []byte(k.hostsFile(outsideNumber)), 0o644); err != nil {
		return nil, err
	}
	if err := syscall.Mount(path, "/etc/hosts", "", syscall.MS_BIND, ""); err != nil {
		return nil, fmt.Errorf("mount %s on /etc/hosts: %w", path, err)
	}

	remove = func() error {
		return errors.Join(syscall.Unmount("/etc/hosts", 0), ip(nil, "link delete br0"), k.stopTranslating())
	}
	return remove, k.translate()
}

// plugIn connects the host to the bridge.
func (h *Host) plugIn() error {
	plug, networks := fmt.Sprintf("v%d", h.init.Pid()), h.networks(h.addressNumber)
	outside := []string{fmt.Sprintf("link add %s type veth peer name eth0 netns %d", plug, h.init.Pid()), "link set " + plug + " master br0 up"}
	inside := []string{"link set eth0 up", "link set lo up"}

	if h.Addressing == Translated {
		outside = append(outside, "link set "+plug+" type bridge_slave isolated on")
		inside = append(inside, fmt.Sprintf("route add %s via %s", networks[1].Masked(), h.Outside()))
		networks = networks[:1]
	}

	if err := ip(nil, outside...); err != nil {
		return err
	}
	if err := ip(h.enter(), append(addressCommands("eth0", networks), inside...)...); err != nil {
		return err
	}
	return h.closeCQL()
}

func addressCommands(device string, networks []netip.Prefix) (commands []string) {
	for _, n := range networks {
		command := fmt.Sprintf("address add %s dev %s", n, device)
		if n.Addr().Is6() {
			command += " nodad" // usable at once
		}
		commands = append(commands, command)
	}
	return commands
}

// ip runs commands of iproute2, after the words of enter.
func ip(enter []string, commands ...string) error {
	return feed(append(enter, "ip", "-batch", "-"), strings.Join(commands, "\n"))
}

// feed runs a program with this input.
func feed(words []string, input string) error {
	c := exec.Command(words[0], words[1:]...)
	c.Stdin = strings.NewReader(input)

	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s with %q: %w: %s", strings.Join(words, " "), input, err, out)
	}
	return nil
}
