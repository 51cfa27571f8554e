package rotation_test

import (
	"maps"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// worldKind holds all that tells two new worlds apart.
type worldKind struct {
	size    int
	without string
	waves   rotation.Waves
	ofYoung algorithm.Key
	cql     bool
}

// A savedWorld is a ring of proved nodes. Its CAs and first installs cost as much as a rotation, so tests take copies.
type savedWorld struct {
	worldKind
	state  statetest.Saved
	kek    *keyring.KEK
	nodes  []*member
	serial int
}

var savedWorlds = struct {
	sync.Mutex
	byKind map[worldKind]*savedWorld
}{byKind: map[worldKind]*savedWorld{}}

func savedWorldOf(t testing.TB, kind worldKind) *savedWorld {
	t.Helper()
	savedWorlds.Lock()
	defer savedWorlds.Unlock()

	if savedWorlds.byKind[kind] == nil {
		w := emptyWorld(t, statetest.New, kind.without, kind.waves, kind.ofYoung)
		w.cql = kind.cql
		w.grow(kind.size)
		savedWorlds.byKind[kind] = &savedWorld{worldKind: kind, state: w.log.Save(t), kek: w.kek, nodes: w.nodes, serial: w.serial}
	}
	return savedWorlds.byKind[kind]
}

func (s *savedWorld) open(t testing.TB) *world {
	t.Helper()
	w := wireWorld(t, s.state.Open(t, modulesOf(s.without, s.waves)...), s.kek, s.without, s.waves)
	w.must(w.keyring.Unseal(ctx))
	w.cql, w.serial = s.cql, s.serial

	for _, saved := range s.nodes {
		m := *saved
		m.w, m.trusted = w, maps.Clone(saved.trusted)
		m.agent, m.instance, m.store = proto.CloneOf(saved.agent), proto.CloneOf(saved.instance), proto.CloneOf(saved.store)
		w.nodes = append(w.nodes, &m)
		m.instance.Ring = w.nodes[0].instance.Ring // as after gossip, an edit of one view changes all
	}
	return w
}
