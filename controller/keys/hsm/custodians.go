package hsm

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AddShare accepts one custodian's share of the PIN. actor identifies the custodian. The token opens once there are
// enough shares.
func (s *Tokens) AddShare(_ context.Context, name, actor, line string) (have, need int, err error) {
	t, h, err := s.findToken(name)
	switch {
	case t == nil:
		return 0, 0, err
	case h != nil:
		return 0, 0, fault.New(fault.Conflict, "token-ready", "the token %s is open", name)
	case !t.cfg.Custodians:
		return 0, 0, fault.New(fault.Refused, "no-custodians", "the token %s takes its PIN from the configuration", name).
			Do("set custodians: true in place of its pin")
	}
	share, err := shamir.Parse(line)
	if err != nil {
		return 0, 0, err
	}
	have, pin, err := t.shares.Add(time.Now(), actor, share)
	if err != nil {
		return 0, 0, err
	}
	s.notifyObservers(Use{Token: name, Operation: fmt.Sprintf("share %d", have), Purpose: keyring.Purpose{Actor: actor}})
	if pin != nil {
		select {
		case t.activate <- pin:
		default: // an activation is already pending
		}
	}
	return have, share.Need, nil
}
