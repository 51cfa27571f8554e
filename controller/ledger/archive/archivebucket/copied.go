package archivebucket

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
)

// Copied is an archive.Store that writes to both the controllers and a bucket. It reads only from the controllers, so
// searches do not depend on the bucket.
type Copied struct {
	archive.Store
	Copy *Store
	// Catalog tells a segment that was deleted from one that has only moved to another Store.
	Catalog *archive.Archive
}

// Put succeeds when both hold the file.
func (c Copied) Put(ctx context.Context, id string, file []byte) error {
	if err := c.Store.Put(ctx, id, file); err != nil {
		return err
	}
	return c.Copy.Put(ctx, id, file)
}

// Delete removes the local file last, because that file makes the checker try again.
func (c Copied) Delete(ctx context.Context, id string) error {
	listed, err := c.Catalog.List(ctx, archive.Query{ID: id, Shredded: true})
	if err == nil && len(listed) == 0 {
		err = c.Copy.Delete(ctx, id)
	}
	if err != nil {
		return err
	}
	return c.Store.Delete(ctx, id)
}

// Repair implements archive.Repairer. It asks the other controllers first, and then the bucket.
func (c Copied) Repair(ctx context.Context, id string) error {
	if peers, ok := c.Store.(archive.Repairer); ok && peers.Repair(ctx, id) == nil {
		return nil
	}
	file, err := c.Copy.Fetch(ctx, id)
	if err != nil {
		return fmt.Errorf("no other controller supplied a copy; the bucket: %w", err)
	}
	return c.Store.Put(ctx, id, file)
}
