package setup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

// proxyDropIn gives the service the proxy of the caller's shell, because systemd passes on none of its variables. ok is false if
// the shell has no such variable: sudo removes them, and that must not cut off a service that works. An empty one removes the proxy.
func proxyDropIn(lookupEnv func(string) (string, bool)) (d systemd.DropIn, ok bool) {
	read := func(name string) (string, bool) { // as net/http does
		upper, hasUpper := lookupEnv(name)
		lower, hasLower := lookupEnv(strings.ToLower(name))
		return cmp.Or(upper, lower), hasUpper || hasLower
	}

	d = systemd.DropIn{Unit: unitName + ".service", Name: "proxy"}
	proxy, ok := read("HTTPS_PROXY")
	if proxy == "" {
		return d, ok
	}

	d.Environment = map[string]string{"HTTPS_PROXY": proxy}
	if exceptions, _ := read("NO_PROXY"); exceptions != "" {
		d.Environment["NO_PROXY"] = exceptions
	}
	d.Text = fmt.Sprintf("# Written by `csm-agent join`: the proxy of its shell.\n[Service]\nEnvironmentFile=-%s\n", d.EnvironmentPath())
	return d, true
}

// PlanProxy is PlanUnits for a command that changes nothing else of the service.
func PlanProxy(ctx context.Context) (c UnitChanges) {
	if c.planProxy(); !c.Any() || os.Geteuid() != 0 || !systemd.Show(ctx, unitName).Loaded() {
		return UnitChanges{}
	}
	return c
}

// planProxy also acts without --start, because a later `systemctl start` needs the proxy too.
func (c *UnitChanges) planProxy() {
	if proxy, ok := proxyDropIn(os.LookupEnv); ok && proxy.Differs() {
		c.DropIns, c.Restart = append(c.DropIns, proxy), true
	}
}
