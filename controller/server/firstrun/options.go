package firstrun

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// UsualControllers is the smallest system that survives the loss of one.
const UsualControllers = 3

const (
	maxControllers = 9
	lookupTimeout  = 10 * time.Second
)

// Options are the choices of the operator.
type Options struct {
	// Cluster names the first cluster in CSM. Without it, init guides nothing.
	Cluster string
	// Networks are where its nodes connect from.
	Networks []string
	// Controllers counts this one too.
	Controllers int
}

// AddFlags declares the flags of the options.
func (o *Options) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&o.Cluster, "cluster", "", "name for your first Cassandra cluster; init then starts the controller and guides the whole setup")
	f.StringSliceVar(&o.Networks, "network", nil, "with --cluster: networks of its nodes, such as 10.0.0.0/16 (default: that of this host)")
	f.IntVar(&o.Controllers, "controllers", UsualControllers, "with --cluster: number of controllers to wait for, with this one")
}

// Check refuses wrong options, so that no system is created for them.
func (o *Options) Check() error {
	if err := resource.CheckID("--cluster", o.Cluster); err != nil {
		return err
	}
	if o.Controllers < 1 || o.Controllers > maxControllers {
		return fault.New(fault.Invalid, "usage", "--controllers must be between 1 and %d", maxControllers).Do("production needs 3 or 5")
	}

	for i, text := range o.Networks {
		network, err := netip.ParsePrefix(text)
		if err != nil || network.Bits() == 0 {
			return fault.New(fault.Invalid, "bad-network", "--network: %.80q is not a network that can bound a token", text).
				Do("write the first address and the length, such as 10.0.0.0/24")
		}
		o.Networks[i] = network.Masked().String() // `ip address` prints 10.0.0.7/24
	}
	return nil
}

// FillNetworks takes the network of the controller's own address, unless the operator has named any.
func (o *Options) FillNetworks(ctx context.Context, advertise string) error {
	if len(o.Networks) > 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	own, _ := net.DefaultResolver.LookupIP(ctx, "ip", advertise) // without any, the operator names the network
	assigned, err := net.InterfaceAddrs()
	if err != nil {
		return fmt.Errorf("list the addresses of this host: %w", err)
	}

	if o.Networks = networksOf(own, assigned); len(o.Networks) == 0 {
		return fault.New(fault.Invalid, "bad-network", "the address %s does not show the network of your Cassandra nodes", advertise).
			Do("name it, such as --network 10.0.0.0/16")
	}
	return nil
}

// networksOf returns the networks in which the host has these addresses. It leaves out one without room for another host.
func networksOf(own []net.IP, assigned []net.Addr) (networks []string) {
	for _, a := range assigned {
		network, err := netip.ParsePrefix(a.String())
		if err != nil || network.IsSingleIP() {
			continue
		}

		for _, ip := range own {
			if ip.Equal(network.Addr().AsSlice()) {
				networks = append(networks, network.Masked().String())
			}
		}
	}
	return networks
}
