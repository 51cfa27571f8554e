package links

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// MaxOld limits the recorded connections. It allows six connections each to over a thousand peers.
const MaxOld = 8192

// Old is a connection that was already open when the stores were last reloaded.
type Old struct {
	Link
	// Since is when the first reload that the connection survived ended.
	Since time.Time `json:"since"`
}

// Cut is a peer whose connections were closed and that has yet to reconnect.
type Cut struct {
	Request uint64     `json:"wish"`
	Peer    netip.Addr `json:"peer"`
	Links   []Link     `json:"links"`
	At      time.Time  `json:"at"`
	// Drained is false if the connections were reset.
	Drained bool `json:"drained,omitempty"`
	// Method is that of the request. Addresses is Action.Addresses.
	Method    agentv1.LinkMethod `json:"method,omitempty"`
	Addresses []netip.Addr       `json:"addresses,omitempty"`
}

// stillOpen returns the connections of the cut that are among present.
func (c Cut) stillOpen(present []Link) []Link {
	return matching(present, c.Links)
}

// Memory is what a Book keeps.
type Memory struct {
	// Recorded is when connections were last recorded for a reload. Unseen is why recording them failed.
	Recorded time.Time `json:"recorded,omitzero"`
	Unseen   string    `json:"unseen,omitempty"`
	Old      []Old     `json:"old,omitempty"`
	// Done is the latest finished cycle request. Result is its stable result code, and Detail explains it.
	Done   uint64 `json:"done,omitempty"`
	Result string `json:"result,omitempty"`
	Detail string `json:"detail,omitempty"`
	Cut    *Cut   `json:"cut,omitempty"`
	// Redials counts the peers that Cassandra has dialled again for the request RedialsOf.
	Redials   int    `json:"redials,omitempty"`
	RedialsOf uint64 `json:"redialsOf,omitempty"`
	// OtherPorts are all Port.OtherPorts seen so far. After a failed listing of the ring, their connections would otherwise seem closed.
	OtherPorts []uint16 `json:"otherPorts,omitempty"`
}

// widen adds the remembered ports to p. Only members with different ports can share an address.
func (m Memory) widen(p Port) Port {
	p.OtherPorts = union(m.OtherPorts, p.OtherPorts...)
	p.IsShared = len(p.OtherPorts) > 0
	return p
}

func (m Memory) redialsOf(request uint64) int {
	if m.RedialsOf != request {
		return 0
	}
	return m.Redials
}

// Book keeps track of old connections across restarts of the agent. It is safe for concurrent use.
type Book struct {
	path  string
	table Table
	clock clockwork.Clock

	mu sync.Mutex
	m  Memory
}

// Open loads a book from a file, which may be missing. A read error shows in Memory.Unseen until the next reload.
func Open(path string, table Table, clock clockwork.Clock) *Book {
	b := &Book{path: path, table: table, clock: clock}
	data, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return b
	case err == nil:
		err = json.Unmarshal(data, &b.m)
	}
	if err != nil {
		b.m = Memory{Unseen: "the record of connections could not be read: " + err.Error()}
	}
	return b
}

// Memory returns a copy of the book's state.
func (b *Book) Memory() Memory {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.m
	m.Old = slices.Clone(m.Old)
	return m
}

// Record marks every open connection as old. Call it before a reload, in case the agent is killed. Call it again
// afterwards, because a connection opened during the reload may use either certificate.
func (b *Book) Record(p Port) error {
	now := b.clock.Now().UTC()
	b.mu.Lock()
	defer b.mu.Unlock()

	p = b.m.widen(p)
	b.m.OtherPorts = p.OtherPorts
	present, err := b.table.Links(p)
	if err != nil {
		b.m.Unseen = fault.From(err).Error()
		return errors.Join(err, b.save())
	}
	since := map[uint64]Old{}
	for _, o := range b.m.Old {
		since[o.Cookie] = o
	}
	b.m.Recorded, b.m.Unseen, b.m.Old = now, "", nil
	for _, l := range present {
		o := Old{l, now}
		if known, is := since[l.Cookie]; is && known.same(l) {
			o.Since = known.Since
		}
		b.m.Old = append(b.m.Old, o)
	}
	if len(b.m.Old) > MaxOld {
		b.m.Old, b.m.Unseen = b.m.Old[:MaxOld], "there are more connections than can be remembered"
	}
	return b.save()
}

// Look drops closed connections from the book and returns the open ones. If the book is empty and always is false, it
// returns nil without querying the kernel.
func (b *Book) Look(p Port, always bool) ([]Link, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	p = b.m.widen(p)
	if err := b.learnPorts(p); err != nil {
		return nil, err
	}

	if len(b.m.Old) == 0 && !always {
		return nil, nil
	}
	present, err := b.table.Links(p)
	if err != nil {
		return nil, err
	}
	there := map[uint64]Link{}
	for _, l := range present {
		there[l.Cookie] = l
	}
	before := len(b.m.Old)
	b.m.Old = slices.DeleteFunc(b.m.Old, func(o Old) bool { l, is := there[o.Cookie]; return !is || !o.same(l) })
	if len(b.m.Old) == before {
		return present, nil
	}
	return present, b.save()
}

// learnPorts remembers new ports. The last record could not see the connections that they reveal, so those count as old.
func (b *Book) learnPorts(p Port) error {
	if slices.Equal(p.OtherPorts, b.m.OtherPorts) {
		return nil
	}

	if !b.m.Recorded.IsZero() {
		present, err := b.table.Links(p)
		if err != nil {
			return err
		}

		for _, l := range present {
			port := l.Remote.Port()
			isToNewPort := l.Outbound && port != p.Number && !slices.Contains(b.m.OtherPorts, port)
			isFromOwnAddress := len(b.m.OtherPorts) == 0 && p.own(l.Peer())
			if isToNewPort || isFromOwnAddress {
				b.m.Old = append(b.m.Old, Old{l, b.m.Recorded})
			}
		}
	}

	b.m.OtherPorts = p.OtherPorts
	return b.save()
}

// Begin records on disk that a peer's connections are about to be closed.
func (b *Book) Begin(c Cut) error { return b.change(func(m *Memory) { m.Cut = &c }) }

// Back records that the peer has reconnected.
func (b *Book) Back() error {
	return b.change(func(m *Memory) {
		if c := m.Cut; c != nil && c.Method == Redial {
			m.Redials, m.RedialsOf = m.redialsOf(c.Request)+1, c.Request
		}
		m.Cut = nil
	})
}

// Finish records the result of a cycle request.
func (b *Book) Finish(request uint64, result, detail string) error {
	return b.change(func(m *Memory) { m.Cut, m.Done, m.Result, m.Detail = nil, request, result, detail })
}

func (b *Book) change(do func(*Memory)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	do(&b.m)
	return b.save()
}

func (b *Book) save() error {
	data, err := json.Marshal(b.m)
	if err == nil {
		err = atomicfile.Replace(b.path, data, 0o600)
	}
	if err != nil {
		return fault.Wrap(err, fault.Unavailable, "state-unwritable", "the record of connections cannot be kept").
			Do("free space in %s", filepath.Dir(b.path))
	}
	return nil
}
