package restart

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
)

// originalSuffix ends the name of the copy of medusa.ini. A bundle's `run.sh --edit` uses the same one.
const originalSuffix = ".before-csm"

// MedusaEditor is a Host that can edit medusa.ini.
type MedusaEditor interface {
	// EditMedusa gives the file these lines, and keeps a copy of the original. It fails for an unwritable file even if that has them.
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

// EditMedusa implements MedusaEditor.
func (c Client) EditMedusa(ctx context.Context, want medusa.Lines) error {
	return c.helper.Call(ctx, request{Do: "medusa", Instance: c.instance, Medusa: want}, &struct{}{})
}
