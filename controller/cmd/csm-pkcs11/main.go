//go:build cgo

// Command csm-pkcs11 is the helper of csm-controller that holds the PKCS#11 library of an HSM's vendor. csm-controller starts one for each
// token and talks to it over pipes that it inherits. It has no commands.
package main

import (
	"fmt"
	"net/rpc"
	"os"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/module"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println("csm-pkcs11 version", term.Version)
		return
	}
	requests, answers := os.NewFile(wire.Requests, "requests"), os.NewFile(wire.Answers, "answers")
	if info, err := requests.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 { // the Go runtime may have opened that descriptor
		fmt.Fprintln(os.Stderr, "csm-pkcs11 is started by csm-controller, for each token of hsm.tokens in controller.yaml")
		os.Exit(2)
	}
	server := rpc.NewServer()
	if err := server.RegisterName(wire.Service, &module.Service{}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	server.ServeConn(wire.Pipes{Reader: requests, Writer: answers})
	// The controller has exited. Skip C_Finalize: it may hang, and the token closes a process's sessions when it exits.
	os.Exit(0)
}
