//go:build cgo

// Command rawsign is the limit that signatures through package hsm are compared with: it calls a PKCS#11 library with
// nothing around the calls. It prints how long each signature took, in nanoseconds, one a line.
package main

import (
	"bufio"
	"crypto"
	"crypto/ecdsa"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"math/big"
	"os"
	"sync"
	"time"

	"github.com/miekg/pkcs11"
)

var digest = sha512.Sum384([]byte("bench"))

func main() {
	module := flag.String("module", "", "path of the PKCS#11 library")
	label := flag.String("label", "", "label of the token; the environment variable PIN has its PIN")
	id := flag.String("id", "", "CKA_ID of the key, in hex")
	public := flag.String("verify", "", "verify each signature with this P-384 key too (SubjectPublicKeyInfo in hex)")
	workers := flag.Int("workers", 1, "how many sign at once, each in a session of its own")
	last := flag.Duration("for", time.Second, "how long")
	flag.Parse()
	if err := run(*module, *label, *id, *public, *workers, *last); err != nil {
		fmt.Fprintln(os.Stderr, "rawsign:", err)
		os.Exit(1)
	}
}

func run(module, label, id, public string, workers int, last time.Duration) error {
	var key *ecdsa.PublicKey
	if public != "" {
		der, err := hex.DecodeString(public)
		if err != nil {
			return err
		}
		k, err := x509.ParsePKIXPublicKey(der)
		if err != nil {
			return err
		}
		key, _ = k.(*ecdsa.PublicKey)
	}
	ctx := pkcs11.New(module)
	if ctx == nil {
		return fmt.Errorf("%s cannot be loaded", module)
	}
	if err := ctx.Initialize(); err != nil {
		return err
	}
	sessions, private, err := open(ctx, label, id, workers)
	if err != nil {
		return err
	}
	took, failed := make([][]time.Duration, workers), make([]error, workers)
	var wg sync.WaitGroup
	began := time.Now()
	for n, s := range sessions {
		wg.Go(func() {
			for time.Since(began) < last && failed[n] == nil {
				at := time.Now()
				failed[n] = sign(ctx, s, private, key)
				took[n] = append(took[n], time.Since(at))
			}
		})
	}
	wg.Wait()
	out := bufio.NewWriter(os.Stdout)
	for _, times := range took {
		for _, t := range times {
			fmt.Fprintln(out, t.Nanoseconds())
		}
	}
	return errors.Join(append(failed, out.Flush())...)
}

// open logs in and opens a session for each worker.
func open(ctx *pkcs11.Ctx, label, id string, workers int) ([]pkcs11.SessionHandle, pkcs11.ObjectHandle, error) {
	slots, err := ctx.GetSlotList(true)
	if err != nil {
		return nil, 0, err
	}
	for _, slot := range slots {
		if info, err := ctx.GetTokenInfo(slot); err != nil || info.Label != label {
			continue
		}
		sessions := make([]pkcs11.SessionHandle, workers)
		for n := range sessions {
			if sessions[n], err = ctx.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION|pkcs11.CKF_RW_SESSION); err != nil {
				return nil, 0, err
			}
		}
		if err := ctx.Login(sessions[0], pkcs11.CKU_USER, os.Getenv("PIN")); err != nil {
			return nil, 0, err
		}
		key, err := find(ctx, sessions[0], id)
		return sessions, key, err
	}
	return nil, 0, fmt.Errorf("there is no token %q", label)
}

func find(ctx *pkcs11.Ctx, s pkcs11.SessionHandle, id string) (pkcs11.ObjectHandle, error) {
	raw, err := hex.DecodeString(id)
	if err != nil {
		return 0, err
	}
	if err := ctx.FindObjectsInit(s,
		[]*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PRIVATE_KEY),
			pkcs11.NewAttribute(pkcs11.CKA_ID, raw)}); err != nil {
		return 0, err
	}
	found, _, err := ctx.FindObjects(s, 1)
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("the token has no private key with id %s", id)
	}
	if err := errors.Join(err, ctx.FindObjectsFinal(s)); err != nil {
		return 0, err
	}
	return found[0], nil
}

// sign signs once, and verifies the signature in software when it is given the public key.
func sign(ctx *pkcs11.Ctx, s pkcs11.SessionHandle, private pkcs11.ObjectHandle, public *ecdsa.PublicKey) error {
	if err := ctx.SignInit(s, []*pkcs11.Mechanism{pkcs11.NewMechanism(pkcs11.CKM_ECDSA, nil)}, private); err != nil {
		return err
	}
	raw, err := ctx.Sign(s, digest[:])
	if err != nil || public == nil {
		return err
	}
	half := len(raw) / 2
	if !ecdsa.Verify(public, digest[:], new(big.Int).SetBytes(raw[:half]), new(big.Int).SetBytes(raw[half:])) {
		return fmt.Errorf("a signature over a %s digest is wrong", crypto.SHA384)
	}
	return nil
}
