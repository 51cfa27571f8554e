//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/clock"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
)

// regions of the controllers. The clients sit in another one, which no fault cuts off.
var regions = []string{"eu-west", "us-east", "ap-south", "eu-north", "us-west"}

// near is the usual way of a packet between regions.
const near = 4 * time.Millisecond

// deployment is a system that was made once. Each seed begins with a copy of its disks.
type deployment struct {
	dir     string
	lab     *netlab.Lab
	office  *netlab.Host
	plane   *controllers.Plane
	keepers []*keeper
	// agents run only in the seeds that set clocks.
	agents     *fleetsim.Fleet
	agentsHand clock.Hand
}

// newEstate makes a system of n controllers in a folder, and stops it.
func newEstate(ctx context.Context, dir, bin string, n int) (e *deployment, err error) {
	e = &deployment{dir: dir}
	if e.lab, err = netlab.New(append(regions[:n:n], "office")...); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			e.close()
		}
	}()
	e.office = e.lab.Host(n + 1)
	e.lab.Shape(e.lab.Hosts(), e.lab.Hosts(), netlab.Link{Delay: near})
	if e.agentsHand, err = clock.NewHand(filepath.Join(dir, "agents.hand")); err != nil {
		return nil, err
	}
	var hands []clock.Hand
	for i := range n {
		h, err := clock.NewHand(filepath.Join(dir, fmt.Sprintf("hand%d", i+1)))
		if err != nil {
			return nil, err
		}
		hands = append(hands, h)
	}
	o := controllers.Options{Dir: dir, Bin: bin, Place: e.lab.Host, From: e.office, Regions: regions[:n], Root: "lab",
		Env: func(n int) []string { return []string{hands[n-1].Entry()} }}
	if e.plane, err = controllers.New(o); err != nil {
		return nil, err
	}
	for i, c := range e.plane.Controllers {
		k := &keeper{Controller: c, hand: hands[i], disk: disk{image: filepath.Join(dir, c.Name+".disk"), at: c.Data()}, held: true}
		if err := k.disk.format(); err != nil {
			return nil, err
		}
		e.keepers = append(e.keepers, k)
	}
	if err := e.plane.Found(ctx); err != nil {
		return nil, err
	}
	if err := e.plane.Complete(ctx); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, e.plane.Tails(5))
	}
	if err := firstLogin(ctx, e.plane.API); err != nil {
		return nil, err
	}
	for _, k := range e.keepers {
		if err := k.Stop(ctx); err != nil {
			return nil, err
		}
		if err := k.disk.unmount(); err != nil {
			return nil, err
		}
		if err := os.Rename(k.disk.image, k.disk.image+".new"); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// begin starts the system as it was when it was new, with programs from a folder.
func (e *deployment) begin(ctx context.Context, bin string) error {
	e.plane.API.Client.CloseIdleConnections()
	for _, k := range e.keepers {
		if err := k.disk.copy(k.disk.image + ".new"); err != nil {
			return err
		}
		if err := k.disk.mount(); err != nil {
			return err
		}
		if err := os.Remove(k.Log); err != nil {
			return err
		}
		k.Use(bin)
		k.restarts = nil
		if err := k.release(); err != nil {
			return err
		}
	}
	return e.plane.Ready(ctx)
}

// end kills what runs and takes the disks away.
func (e *deployment) end() error {
	for _, k := range e.keepers {
		k.hold()
	}
	e.lab.Heal()
	for _, k := range e.keepers {
		if err := k.disk.unmount(); err != nil {
			return err
		}
	}
	return e.stopAgents()
}

func (e *deployment) close() {
	_ = e.stopAgents() // its folder goes with the others
	if e.plane != nil {
		e.plane.Stop()
	}
	for _, k := range e.keepers {
		_ = k.disk.unmount() // it may not be mounted
	}
	_ = os.RemoveAll(e.dir)
	e.lab.Close()
}
