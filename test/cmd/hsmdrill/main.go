//go:build linux

// Command hsmdrill is `make drill-hsm`: three controllers, each with an HSM token of its own that can be killed, and
// CAs whose keys never leave them, the system CA included. While clients ask all three controllers for certificates, the
// tokens fail one after another, then all at once. At the end it lists the keys that are outside the tokens.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func main() {
	bin := flag.String("bin", "build/bin", "folder of csm-controller and csm-pkcs11")
	dir := flag.String("dir", "build/drill-hsm", "work folder; it is emptied first")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	d := &drill{began: time.Now()}
	err := d.run(ctx, *bin, *dir)
	d.close()
	if err != nil {
		fmt.Fprintln(os.Stderr, "the drill ended early:", err)
		os.Exit(1)
	}
	if d.broken > 0 {
		fmt.Printf("%d OF %d CHECKS FAILED\n", d.broken, d.checks)
		os.Exit(1)
	}
	fmt.Printf("ALL %d CHECKS HELD\n", d.checks)
}

// prepare empties the work folder.
func prepare(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	return dir, os.MkdirAll(dir, 0o700)
}
