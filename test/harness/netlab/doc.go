//go:build linux

// Package netlab gives tests and drills a network of hosts: each host has a network namespace and an address of its
// own, and belongs to a region. A switch in this process carries the packets between them. It delays, loses and slows
// them, and cuts any pair, region or direction, because the kernels of build machines have no netem.
//
// The package owns the namespaces and the switch. It changes nothing in the network that it was started from, needs no
// program of the system, and leaves nothing behind when its process ends. Any program is put into a host by
// test/harness/process with Spec.Network, a Cassandra and its agent by test/harness/ring with Node.Enter, and
// controllers by test/harness/controllers with Options.Place.
package netlab
