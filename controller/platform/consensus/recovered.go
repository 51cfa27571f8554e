package consensus

import (
	"crypto"
	"fmt"
	"io"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
)

// FormerCallers returns the controllers from before a recovery or restore that have recently called this one.
func (n *Node) FormerCallers() []former.Caller { return n.formerCalls.Recent(n.cfg.Clock.Now()) }

// outsiders implements transport.Outsiders.
type outsiders struct{ n *Node }

func (o outsiders) Awaits(key [32]byte) bool {
	_, isFormer := o.n.dir.formerName(key)
	return isFormer && o.n.formerCalls.IsDue(key, o.n.cfg.Clock.Now())
}

func (o outsiders) Refused(key [32]byte) { o.note(key, false) }

func (o outsiders) Answer(key [32]byte, c io.ReadWriter) error {
	return former.Reply(c, func(q former.Question) (a former.Answer, err error) {
		o.note(key, q.Stopped)

		if len(q.Signer) == len(key) {
			_, isFormer := o.n.dir.formerName([32]byte(q.Signer))
			a.SignerRemoved = o.n.dir.isRemoved([32]byte(q.Signer)) && !isFormer
		}

		a.Proof, err = o.n.proofOfRecovery()
		return a, err
	})
}

func (o outsiders) note(key [32]byte, stopped bool) {
	name, isFormer := o.n.dir.formerName(key)
	if !isFormer {
		return
	}

	if o.n.formerCalls.Note(key, former.Caller{Name: name, Stopped: stopped, At: o.n.cfg.Clock.Now()}) {
		o.n.cfg.Logger.Warn("a controller from before the recovery runs again", "former", name)
	}
}

// proofOfRecovery returns the proof that has stopped this controller, or that of the era which it began. Otherwise it returns nil.
func (n *Node) proofOfRecovery() (*former.Proof, error) {
	if stop := n.superseded.Load(); stop != nil {
		return &stop.Proof, nil
	}

	era, all := n.dir.eraAndMembers()
	if !beganEra(all, n.cfg.Identity.Key, era) {
		return nil, nil
	}

	own, err := n.cfg.Identity.Certificate()
	if err != nil {
		return nil, fmt.Errorf("read the identity: %w", err)
	}
	key, ok := own.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("the identity key is a %T, which cannot sign", own.PrivateKey)
	}
	return former.Sign(key, n.cfg.ClusterID, era)
}

// beganEra reports whether the member with a key has been one from the start of an era.
func beganEra(all []Member, key [32]byte, era members.Era) bool {
	if era.Number == 0 {
		return false
	}
	return slices.ContainsFunc(all, func(m Member) bool { return m.Key == key && m.Joined.Equal(era.Begun) })
}
