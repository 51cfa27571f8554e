package backup

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const descriptionTable = `CREATE TABLE backup_descriptions (id TEXT PRIMARY KEY, description BLOB NOT NULL) STRICT, WITHOUT ROWID;`

// Description says what a restore needs besides the file. It can be read without a key.
type Description struct {
	// Keys holds the fingerprints of the keys that open the file, by the name of the controller or recovery share. Inspect
	// reads them from the age header, so every backup has them.
	Keys map[string]string `json:"keys,omitempty"`
	// Omits names what the system keeps outside its state.
	Omits []string `json:"omits,omitempty"`
}

// readKeys reads the stanzas of an age header (c2sp.org/age), and may read beyond them.
func readKeys(r io.Reader) (map[string]string, error) {
	keys, lines := map[string]string{}, bufio.NewScanner(io.LimitReader(r, maxHeader))
	for lines.Scan() && !strings.HasPrefix(lines.Text(), "---") {
		if f := strings.Fields(lines.Text()); len(f) == 4 && f[0] == "->" && f[1] == stanza {
			keys[f[2]] = f[3]
		}
	}
	return keys, lines.Err()
}

func describe(a *state.Apply, c *clusterv1.DescribeBackup) (*clusterv1.Empty, error) {
	if _, err := a.Exec(`INSERT OR REPLACE INTO backup_descriptions VALUES (?, ?)`, c.Id, c.Description); err != nil {
		return nil, err
	}
	_, err := a.Exec(`DELETE FROM backup_descriptions WHERE id NOT IN (SELECT id FROM backups)`)
	return &clusterv1.Empty{}, err
}

func readDescriptions(ctx context.Context, q state.Querier) (map[string]Description, error) {
	all := map[string]Description{}
	_, err := state.Collect(ctx, q, func(row state.Scanner) (id string, err error) {
		var d Description
		err = row.Scan(&id, state.JSON(&d))
		all[id] = d
		return id, err
	}, `SELECT id, description FROM backup_descriptions`)
	return all, err
}

func (b *Backups) shareDescription(ctx context.Context, h Header) error {
	text, _ := json.Marshal(h.Description) // strings always encode
	_, err := b.log.Propose(ctx, state.Proposal{Command: &clusterv1.DescribeBackup{Id: h.ID, Description: text}, Actor: scheduler})
	return err
}

// compareKeys gives a backup its description, and notes which of its keys were replaced since.
func (k *Backup) compareKeys(d Description, holders []keyring.Recipient) {
	replaced := func(name string) bool {
		return d.Keys[name] != "" && !slices.ContainsFunc(holders, func(h keyring.Recipient) bool {
			return h.Name == name && keyring.Fingerprint(h.Public) == d.Keys[name]
		})
	}
	k.Description, k.OldControllerKey, k.OldShare = d, replaced(k.Controller), replaced(keyring.RecoveryRecipient)
}

// shareReplaceTime returns zero if the recovery share was never replaced.
func (b *Backups) shareReplaceTime(ctx context.Context) (time.Time, error) {
	if b.KEKs == nil {
		return time.Time{}, nil
	}
	all, err := b.KEKs(ctx)
	for _, s := range all {
		if s.Name == keyring.RecoveryRecipient {
			return s.Renewed, err
		}
	}
	return time.Time{}, err
}

// Notes says what a ready backup needs or lacks, besides its Problem.
func (k Backup) Notes() (notes []string) {
	switch {
	case k.State != Ready:
		return nil
	case k.OldShare && len(k.Keys) == 0:
		notes = append(notes, "needs an earlier recovery share")
	case k.OldShare:
		notes = append(notes, fmt.Sprintf("needs the earlier recovery share %.16s", k.Keys[keyring.RecoveryRecipient]))
	case k.OldControllerKey:
		notes = append(notes, "opens with the recovery share, but no longer with the key of "+k.Controller)
	}
	if k.IsMisdated {
		notes = append(notes, "is dated by a wrong clock")
	}
	if k.LacksKeys() {
		notes = append(notes, "lacks newer CA keys")
	}
	for _, what := range k.Omits {
		notes = append(notes, "does not hold "+what)
	}
	return notes
}
