//go:build linux

package hosts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// cloudRules maps each public address to the private one, in both directions. The test itself reaches only the public ones.
const cloudRules = `table ip cloud {
	chain in { type nat hook prerouting priority -100; dnat to ip daddr map { %[1]s }; }
	chain own { type nat hook output priority -100; dnat to ip daddr map { %[1]s }; }
	chain out { type nat hook postrouting priority 100; ct status dnat snat to ip saddr map { %[2]s }; }
	chain wall { type filter hook output priority 0; ct status dnat accept; ct state new ip daddr { %[3]s } drop; }
}
`

// cqlRules lets only the host itself and the test reach its CQL port.
const cqlRules = `table ip wall {
	chain in { type filter hook input priority 0; iif lo accept; tcp dport %d ip saddr != %s drop; }
}
`

var nft = []string{"nft", "-f", "-"}

// translate makes the test's own network the router of a cloud.
func (k Kind) translate() error {
	if k.Addressing != Translated {
		return nil
	}

	// A redirect would send a host to the private address of its peer. A bridge that translates would keep the packet from the router.
	for name, value := range map[string]string{"ipv4/ip_forward": "1", "ipv4/conf/all/send_redirects": "0", "ipv4/conf/br0/send_redirects": "0",
		"bridge/bridge-nf-call-iptables": "0"} {
		if err := os.WriteFile("/proc/sys/net/"+name, []byte(value), 0o644); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("become a router: %w", err)
		}
	}

	var to, from, hidden []string
	for number := 1; number <= maxNodes; number++ {
		private, public := k.networks(number)[0].Addr().String(), k.networks(number)[1].Addr().String()
		to, from, hidden = append(to, public+" : "+private), append(from, private+" : "+public), append(hidden, private)
	}
	return feed(nft, fmt.Sprintf(cloudRules, strings.Join(to, ", "), strings.Join(from, ", "), strings.Join(hidden, ", ")))
}

func (k Kind) stopTranslating() error {
	if k.Addressing != Translated {
		return nil
	}
	return feed(nft, "delete table ip cloud\n")
}

func (h *Host) closeCQL() error {
	if !h.ClosedCQL {
		return nil
	}
	return feed(append(h.enter(), nft...), fmt.Sprintf(cqlRules, h.Ports.CQL, h.Outside()))
}
