package restart

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// originalSuffix ends the name of the copy of medusa.ini. A bundle's `run.sh --edit` uses the same one.
const originalSuffix = ".before-csm"

// MedusaEditor is a Host that can edit medusa.ini.
type MedusaEditor interface {
	// EditMedusa gives the file these lines, and keeps a copy of the original. It fails for an unwritable file even if that has them.
	// With the lines for TLS, it also adds a missing native_transport_port to cassandra.yaml.
	EditMedusa(ctx context.Context, want medusa.Lines) error
}

// EditMedusa implements MedusaEditor. The lines are constants and a path of agent.yaml, so a request cannot put a command there.
func (s Site) EditMedusa(_ context.Context, want medusa.Lines) error {
	path, err := resolve(s.Medusa)
	if err == nil {
		err = tryRewrite(path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", s.Medusa, err)
	}

	if want.TLS { // for a Medusa that was installed after TLS
		if err := s.writeCQLPort(); err != nil {
			return fmt.Errorf("add native_transport_port to cassandra.yaml: %w", err)
		}
	}

	return update(path, func(present []byte) ([]byte, error) {
		edited, err := medusa.Edit(string(present), want, s.StoreFolder)
		if err != nil || edited == string(present) {
			return present, err
		}

		if err := atomicfile.Create(path+originalSuffix, present, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("keep a copy of %s: %w", path, err)
		}
		return []byte(edited), nil
	})
}

func (s Site) hasMedusa() bool {
	return s.ManageYAML && medusa.IsInstalled(s.Medusa, os.Getenv("PATH"))
}

func (s Site) writeCQLPort() error {
	path, err := resolve(s.Config)
	if err != nil {
		return err
	}

	return update(path, func(present []byte) ([]byte, error) {
		inst, err := s.Read.Parse(s.Config, present)
		if err != nil {
			return nil, err
		}
		return withCQLPort(present, inst)
	})
}

// withCQLPort names the port that Cassandra uses by default, so it needs no restart. With TLS and without that key,
// Medusa dials port 9142 (CassandraConfigReader.native_port in Medusa 0.31).
func withCQLPort(data []byte, inst *cassandra.Instance) ([]byte, error) {
	if !inst.OtherPorts.OmitsCQL {
		return data, nil
	}
	return yamledit.Set(data, "", "native_transport_port", strconv.Itoa(int(inst.NativePort)))
}

// EditMedusa implements MedusaEditor.
func (c Client) EditMedusa(ctx context.Context, want medusa.Lines) error {
	return c.helper.Call(ctx, request{Do: "medusa", Instance: c.instance, Medusa: want}, &struct{}{})
}
