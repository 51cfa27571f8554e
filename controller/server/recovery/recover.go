package recovery

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/stopped"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/recovery/era"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// RecoverPlan says what a recovery would do and what may be lost by it.
type RecoverPlan struct {
	SystemID   string `json:"systemId"`
	Controller string `json:"controller"`
	// Applied is the newest entry in this controller's state, and Last the newest in its log. The entries between them
	// are not known here to be committed; recovery keeps them.
	Applied uint64 `json:"applied"`
	Last    uint64 `json:"last"`
	// Newest is when the newest applied entry was written. Whatever the others acknowledged after Last is lost.
	Newest time.Time `json:"newestTime"`
	// Excluded lists the controllers that can never rejoin with their current keys.
	Excluded []string `json:"shutOut"`
	// Answering lists the controllers in Excluded that accept connections.
	Answering []string `json:"answering"`
	// RolledBack says that the state is older than what agents have seen.
	RolledBack bool `json:"rolledBack,omitempty"`
	// SupersededBy is the controller that has already recovered the system without this one.
	SupersededBy string `json:"supersededBy,omitempty"`
	Rehearsal    bool   `json:"rehearsal,omitempty"`
	// Converts means that the state is from an earlier release, which cannot open it afterwards.
	Converts bool   `json:"converts,omitempty"`
	Hash     string `json:"plan"`
}

func (p RecoverPlan) hash() string {
	p.Hash, p.Answering = "", nil
	b, _ := json.Marshal(p) // only strings and numbers, so it cannot fail
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:8])
}

const recoverer = "recover"

// survivor is a stopped controller, opened for a recovery.
type survivor struct {
	cfg  settings.Config
	dir  datadir.Dir
	in   datadir.Installation
	ccfg consensus.Config
	kek  *keyring.KEK
	log  *slog.Logger
}

func openSurvivor(ctx context.Context, cfg settings.Config, log *slog.Logger) (*survivor, error) {
	if err := owner.Check(cfg.DataDir); err != nil {
		return nil, err
	}
	s := &survivor{cfg: cfg, dir: datadir.Dir(cfg.DataDir), log: log}
	var err error
	if s.in, err = s.dir.Installation(); err != nil {
		return nil, err
	}
	if s.dir.Running() {
		return nil, fault.New(fault.Refused, "still-running", "the controller of %s runs", s.dir).
			Do("stop it first: systemctl stop csm-controller")
	}
	id, err := datadir.OpenIdentity(s.dir)
	if err != nil {
		return nil, err
	}
	if s.kek, err = settings.ReadKEK(s.dir, cfg); err != nil {
		return nil, err
	}
	if s.ccfg, err = domain.ConsensusConfig(cfg, s.in, id, s.kek, nil, log); err != nil {
		return nil, err
	}
	// The start-up rules decide whether this log and this state can be trusted at all.
	_, err = consensus.Prepare(ctx, s.ccfg)
	return s, err
}

// RecoverOptions say what to recover from.
type RecoverOptions struct {
	// RolledBack means that the data folder was reset to an earlier copy. It lets a system with a single controller
	// recover too.
	RolledBack bool
	// Rehearsal turns a controller that an earlier recovery has stopped into a rehearsal copy, which forms no second system.
	Rehearsal bool
	// Plan is the hash of the plan that the operator has read.
	Plan string
	// Shares are the custodians' shares, needed if no other seal opens this controller.
	Shares []string
}

// PlanRecover says what Recover would do. It changes nothing that a start would not change.
func PlanRecover(ctx context.Context, cfg settings.Config, o RecoverOptions, log *slog.Logger) (RecoverPlan, error) {
	s, err := openSurvivor(ctx, cfg, log)
	if err != nil {
		return RecoverPlan{}, err
	}
	_, plan, err := s.plan(ctx, o)
	return plan, err
}

// supersededBy returns the controller whose recovery has stopped this one, or "". Only a stopped one may become read-only.
func (s *survivor) supersededBy(rehearsal bool) (string, error) {
	stop, err := superseded.Load(s.dir)
	if err != nil {
		return "", err
	}
	if stop != nil {
		return stop.RecoveredBy, nil
	}

	if rehearsal && !s.in.Rehearsal { // an interrupted attempt has already marked the folder
		return "", fault.New(fault.Refused, "not-superseded", "no recovery has stopped %s, so the system may still need it", s.in.Name).
			Do("to read a copy of the system, run `csm-controller backup restore FILE --recovery-share KEY --rehearsal` on another host")
	}
	return "", nil
}

func (s *survivor) plan(ctx context.Context, o RecoverOptions) (self *members.Member, p RecoverPlan, err error) {
	rolledBack := o.RolledBack
	p = RecoverPlan{SystemID: s.in.SystemID, Controller: s.in.Name, Excluded: []string{}, Answering: []string{}, RolledBack: rolledBack,
		Rehearsal: o.Rehearsal}
	if p.SupersededBy, err = s.supersededBy(o.Rehearsal); err != nil {
		return nil, p, err
	}

	store, err := domain.OpenStore(ctx, s.cfg, s.in, server.Modules(), nil, s.log)
	if err != nil {
		return nil, p, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	p.Applied, p.Newest, p.Converts = store.Applied(), store.Now(), store.IsBelowFloor()
	if p.Last, err = s.lastIndex(store); err != nil {
		return nil, p, err
	}
	var all []members.Member
	err = store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		all, err = members.List(ctx, q)
		return err
	})
	if err != nil {
		return nil, p, err
	}
	voters := 0
	var others []members.Member
	for _, m := range all {
		if m.State == members.Unsealed {
			voters++
		}
		if m.ID == s.in.NodeID {
			self = &m
		} else {
			others = append(others, m)
			p.Excluded = append(p.Excluded, m.Name)
		}
	}
	if self == nil || self.State != members.Unsealed {
		return nil, p, fault.New(fault.Refused, "not-a-member", "%s does not hold the keys of the system", s.in.Name).
			Do("recover on another controller, or restore a backup: csm-controller backup restore")
	}
	if len(others) == 0 && !rolledBack {
		return nil, p, fault.New(fault.Refused, "nothing-to-recover",
			"%s is the only controller, so there is nothing to recover", s.in.Name).
			Do("start it: csm-controller run. If its disk was put back from a snapshot, add --rolled-back")
	}
	if o.Rehearsal { // the others are not affected, so they may run
		p.Excluded = []string{}
		p.Hash = p.hash()
		return self, p, nil
	}

	p.Answering = answering(ctx, others)
	if rolledBack && len(p.Answering) > 0 {
		return nil, p, fault.New(fault.Refused, "others-answer", "other controllers still run: %s", strings.Join(p.Answering, ", ")).
			Do("stop all controllers first. If one of them has the later state, keep that one: see docs/runbooks/state-rolled-back.md")
	}
	if !rolledBack && 1+len(p.Answering) > voters/2 {
		return nil, p, fault.New(fault.Refused, "majority-answers",
			"%v take connections: with this one they are a majority, and nothing is lost", p.Answering).
			Do("start this controller: csm-controller run. If they are really to be given up, stop them first")
	}
	p.Hash = p.hash()
	return self, p, nil
}

// answering returns the members whose cluster port accepts a connection.
func answering(ctx context.Context, others []members.Member) []string {
	var mu sync.Mutex
	var wg sync.WaitGroup
	out := []string{}
	for _, m := range others {
		wg.Add(1)
		go func() {
			defer wg.Done()
			conn, err := (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", m.Address)
			if err != nil {
				return
			}
			conn.Close()
			mu.Lock()
			defer mu.Unlock()
			out = append(out, m.Name)
		}()
	}
	wg.Wait()
	slices.Sort(out)
	return out
}

// RecoverResult describes a completed recovery.
type RecoverResult struct {
	RecoverPlan
	Era uint64 `json:"era"`
	// EndedAccess is what a shared folder or a bucket knew beyond this controller's state.
	EndedAccess ended.Report `json:"endedAccess"`
	// Refused counts the commands at the end of an earlier release's log that the conversion has refused.
	Refused int `json:"refusedCommands,omitempty"`
}

// Recover makes this controller the only member, with the state that it has. Use it when the majority is permanently
// lost or the state was rolled back. Nothing changes before the last step, a single rename, so an interrupted recovery
// can be run again.
func Recover(ctx context.Context, cfg settings.Config, o RecoverOptions, log *slog.Logger) (res RecoverResult, err error) {
	s, err := openSurvivor(ctx, cfg, log)
	if err != nil {
		return res, err
	}
	if s.kek, err = settings.LoadKEK(s.dir, cfg, o.Shares...); fault.HasReason(err, "needs-custodians") {
		return res, fault.Wrap(err, fault.Refused, "needs-custodians", "only custodians open %s", s.in.Name).
			Do("name enough of their shares: --share FILE, once for each")
	} else if err != nil {
		return res, err
	}
	self, plan, err := s.plan(ctx, o)
	res.RecoverPlan = plan
	if err != nil {
		return res, err
	}
	if o.Plan != plan.Hash {
		return res, fault.New(fault.Stale, "plan-hash", "the plan %.40q is not what would be done now (%s)", o.Plan, plan.Hash).
			Do("check the plan again: run the same command with --dry-run")
	}
	scratch, err := s.copyState(ctx)
	if err != nil {
		return res, err
	}
	term, err := stopped.Term(string(s.dir))
	if err != nil {
		return res, err
	}
	r, err := era.Open(ctx, cfg, s.in, server.Modules(), scratch, s.kek, s.in.Name, term, log)
	if err != nil {
		return res, err
	}
	defer r.Store.Close()
	if err := s.replay(r); err != nil {
		return res, err
	}
	res.Refused = len(r.Refused)
	p := self.Proto()
	p.Address, p.Region, p.Zone = cfg.ClusterAddress(), cfg.Region, cfg.Zone
	cause := "recover"
	if o.RolledBack {
		cause = restored.FromDisk
	}
	if err := r.Domain.Keyring.Unseal(ctx); err != nil {
		return res, err
	}
	record := r.ReadRecord(ctx)
	era, err := r.Begin(ctx, []*clusterv1.Member{p}, cause, nil, recoverer)
	if err != nil {
		return res, err
	}
	res.Era = era.Era
	if res.EndedAccess, err = r.EndAccess(ctx, record, recoverer); err != nil {
		return res, err
	}

	if o.Rehearsal { // before the stop is deleted, so that no interruption leaves a folder that serves
		s.in.Rehearsal = true
		if err := s.dir.Finish(s.in); err != nil {
			return res, err
		}
	}

	// An earlier recovery may have stopped this controller. Its signer is no member of the new era, so its proof no longer counts.
	if err := superseded.Forget(s.dir); err != nil {
		return res, err
	}
	if err := r.Install(ctx, s.dir, s.ccfg); err != nil {
		return res, err
	}
	return res, os.RemoveAll(scratch)
}

// copyState copies the state of this controller into an empty folder.
func (s *survivor) copyState(ctx context.Context) (scratch string, err error) {
	if scratch, err = s.dir.Scratch(); err != nil {
		return "", err
	}
	store, err := domain.OpenStore(ctx, s.cfg, s.in, server.Modules(), nil, s.log)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return scratch, store.CopyTo(ctx, scratch)
}
