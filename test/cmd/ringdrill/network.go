//go:build linux

package main

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// network places the programs: on loopback, or with a delay each node in its own host of a lab.
type network struct {
	// controller and node return addresses, counted from 1.
	controller, node func(n int) netip.Addr

	loopback []*process.Range
	lab      *netlab.Lab
}

// isolate runs this program again in a network that can join a lab. It fetches Cassandra first, while it still can.
func isolate(cache string) {
	if _, err := ring.Prepare(context.Background(), filepath.Join(cache, ring.Version), true, func(s string) { fmt.Println(s) }); err != nil {
		fmt.Fprintln(os.Stderr, "fetch Cassandra:", err)
		os.Exit(1)
	}
	netlab.Isolate()
}

func (w *network) open(nodes int, delay time.Duration) error {
	if delay > 0 {
		return w.openLab(nodes, delay)
	}

	control, err := process.Claim(1, 3, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		return err
	}
	w.loopback, w.controller = append(w.loopback, control), control.Host

	members, err := process.Claim(10, nodes, ring.StoragePort, ring.NativePort)
	if err != nil {
		return err
	}
	w.loopback, w.node = append(w.loopback, members), members.Host
	return nil
}

func (w *network) openLab(nodes int, delay time.Duration) (err error) {
	if w.lab, err = netlab.New(make([]string, nodes)...); err != nil {
		return err
	}
	w.lab.Shape(w.lab.Hosts(), w.lab.Hosts(), netlab.Link{Delay: delay})
	w.node = func(n int) netip.Addr { return w.lab.Host(n).Address }

	self, err := w.lab.AddSelf("controllers")
	if err != nil {
		return err
	}
	w.controller = func(n int) netip.Addr {
		address := self.Address.As4()
		address[3] = byte(10 + n)
		return netip.AddrFrom4(address)
	}
	return nil
}

// place lets a node and its agent start in the host that has the node's address.
func (w *network) place(n *ring.Node) {
	if w.lab == nil {
		return
	}
	for _, h := range w.lab.Hosts() {
		if h.Address == n.Address {
			n.Enter = h.Enter()
		}
	}
}

func (w *network) close() {
	for _, r := range w.loopback {
		r.Release()
	}
	if w.lab != nil {
		w.lab.Close()
	}
}
