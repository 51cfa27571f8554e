//go:build !unix

package signer

import "os/exec"

func killChildren(*exec.Cmd) {}
