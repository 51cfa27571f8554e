package revocation

import (
	"context"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// listFolder keeps the newest signed lists across restarts, one DER file each. It is a cache: no failure of the disk fails a
// request. A nil listFolder keeps nothing.
type listFolder struct {
	dir string
	log *slog.Logger
	// failing limits the log to one line while the disk stays full.
	failing atomic.Bool
}

// SaveLists keeps each signed list in dir, so that a restarted controller has it while the issuer's key is unreachable.
// Call it before the first request.
func (s *Publisher) SaveLists(dir string, log *slog.Logger) {
	s.folder = &listFolder{dir: dir, log: log}
}

func (k crlKey) fileName() string {
	if k.delta {
		return k.issuerID + "-" + strconv.Itoa(k.shard) + authority.DeltaCRLSuffix
	}
	return k.issuerID + "-" + strconv.Itoa(k.shard) + authority.CRLSuffix
}

// save reports whether the list needs no further attempt.
func (f *listFolder) save(k crlKey, l List) bool {
	if f == nil {
		return true
	}
	err := os.MkdirAll(f.dir, 0o700)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(f.dir, k.fileName()), l.DER, 0o600)
	}
	if wasFailing := f.failing.Swap(err != nil); err != nil && !wasFailing {
		f.log.Warn("failed to save a revocation list; serving it from memory and will retry", "error", err)
	}
	return err == nil
}

func (f *listFolder) remove(k crlKey) {
	if f != nil {
		_ = os.Remove(filepath.Join(f.dir, k.fileName())) // a file that stays is checked against the state when it is loaded
	}
}

// load returns nil if there is no readable list.
func (f *listFolder) load(k crlKey) *x509.RevocationList {
	if f == nil {
		return nil
	}
	der, err := os.ReadFile(filepath.Join(f.dir, k.fileName()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var list *x509.RevocationList
	if err == nil {
		list, err = x509.ParseRevocationList(der)
	}
	if err != nil || list.Number == nil {
		f.log.Warn("ignoring a saved revocation list that cannot be read", "file", k.fileName(), "error", err)
		return nil
	}
	return list
}

// prune deletes the files that were last written before a time: lists of expired CAs, and what a crash left.
func (f *listFolder) prune(before time.Time) {
	if f == nil {
		return
	}
	files, _ := os.ReadDir(f.dir) // no folder, nothing to delete
	for _, file := range files {
		if info, err := file.Info(); err == nil && info.ModTime().Before(before) {
			_ = os.Remove(filepath.Join(f.dir, file.Name())) // the next run tries again
		}
	}
}

// describeList turns a saved list back into what signing it returned.
func describeList(l *x509.RevocationList) List {
	out := List{DER: l.Raw, ETag: listETag(l.Raw), ThisUpdate: l.ThisUpdate, NextUpdate: l.NextUpdate, Number: l.Number,
		Entries: len(l.RevokedCertificateEntries)}
	for _, e := range l.Extensions {
		if e.Id.Equal(authority.OIDDeltaIndicator) {
			_, _ = asn1.Unmarshal(e.Value, &out.Base) // listExtensions wrote it
		}
	}
	return out
}

// RefreshLists signs and saves the complete lists that are due, so that they exist before a client asks and before a key
// becomes unreachable. A list that cannot be signed is no error here: Ends reports it.
func (s *Publisher) RefreshLists(ctx context.Context) error {
	now := s.clock.Now()
	if s.replica.Removed() != nil {
		s.folder.prune(now.Add(time.Hour))
		return nil
	}
	if s.clockDoubt() == nil {
		s.folder.prune(now.Add(-2 * CRLValidity))
	}
	var issuers []authority.Issuer
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		issuers, err = authority.ReadIssuers(ctx, q, `authority <> ? AND not_after > ?`, authority.SystemName, now.UnixMilli())
		return err
	})
	for k := range issuers {
		_, _ = s.firstUpdate(ctx, &issuers[k], false)
	}
	return err
}

// publicID keeps a request from naming a file outside the folder.
var publicID = regexp.MustCompile(`^[0-9a-f]{20}$`)

// SavedListsHandler serves the unexpired lists in the folder of SaveLists, and 503 for everything else. It is for a
// controller that cannot open its state yet because its seal is unreachable.
func SavedListsHandler(dir string, clock clockwork.Clock, log *slog.Logger) http.Handler {
	folder := &listFolder{dir: dir, log: log}
	waiting := fault.New(fault.Unavailable, "sealed", "this controller waits for its seal")
	var loaded sync.Map
	get := func(_ context.Context, k crlKey) (List, error) {
		v, ok := loaded.Load(k)
		if !ok {
			if !publicID.MatchString(k.issuerID) {
				return List{}, waiting
			}
			saved := folder.load(k)
			if saved == nil {
				return List{}, waiting
			}
			v, _ = loaded.LoadOrStore(k, describeList(saved))
		}
		if l := v.(List); l.validAt(clock.Now()) {
			return l, nil
		}
		return List{}, waiting
	}
	mux := http.NewServeMux()
	mux.Handle(crlRoute, listHandler(get, clock))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { refuse(w, r, waiting) })
	return mux
}
