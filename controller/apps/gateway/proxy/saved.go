package proxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// savedState is the content of Options.StateFile. Chain and Key are in DER.
type savedState struct {
	Table RoutingTable `json:"table"`
	Chain [][]byte     `json:"chain"`
	Key   []byte       `json:"key"`
}

// saver lets the two loops of Follow write the file in turn.
type saver struct {
	sync.Mutex
	failures failureLog
}

// Restore loads what an earlier process saved, and returns its table. Call it before Follow.
func (p *Proxy) Restore() (t RoutingTable, found bool) {
	t, err := p.readState()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.Logger.Warn("failed to read the saved state; this start needs a controller", "file", p.StateFile, "error", err)
	}
	return t, err == nil
}

func (p *Proxy) readState() (t RoutingTable, err error) {
	info, err := os.Stat(p.StateFile)
	if err != nil {
		return t, err
	}
	text, err := os.ReadFile(p.StateFile)
	if err != nil {
		return t, err
	}
	var s savedState
	if err := json.Unmarshal(text, &s); err != nil {
		return t, err
	}
	r, errTable := index(s.Table, info.ModTime())
	chain, errChain := certificate.ParseChain(s.Chain)
	key, errKey := certificate.ParseKey(s.Key)
	if err := errors.Join(errTable, errChain, errKey); err != nil {
		return t, err
	}
	p.routes.Store(r)
	p.certificate.Store(&tls.Certificate{Certificate: s.Chain, PrivateKey: key, Leaf: chain[0]})
	return s.Table, nil
}

// save only logs a failure, because a gateway on a read-only disk still serves.
func (p *Proxy) save(ctx context.Context) {
	if p.StateFile == "" {
		return
	}
	p.saver.Lock()
	defer p.saver.Unlock()
	p.saver.failures.note(ctx, p.writeState())
}

func (p *Proxy) writeState() error {
	r, c := p.routes.Load(), p.certificate.Load()
	if r.Host == "" {
		return p.Forget()
	}
	if c == nil {
		return nil
	}
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		return err
	}
	text, err := json.Marshal(savedState{r.RoutingTable, c.Certificate, key})
	if present, _ := os.ReadFile(p.StateFile); err != nil || bytes.Equal(text, present) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(p.StateFile), 0o700); err != nil {
		return err
	}
	return atomicfile.Replace(p.StateFile, text, 0o600)
}

// Forget deletes the saved state, so that a deleted gateway does not return during an outage.
func (p *Proxy) Forget() error {
	if err := os.Remove(p.StateFile); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
