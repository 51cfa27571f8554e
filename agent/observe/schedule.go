package observe

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// oftenEvery and rarelyEvery are for the other ports. Cassandra logs an error for each refused handshake.
	oftenEvery, rarelyEvery = 2 * time.Minute, 6 * time.Hour
	// An attempt that did not pass is repeated after firstRetry. The pause then doubles.
	firstRetry = 5 * time.Second
)

// A Schedule holds the last attempt on each protection of one Cassandra process.
type Schedule map[string]lastAttempt

type lastAttempt struct {
	proof *agentv1.ProtectionProof
	next  time.Time
	retry time.Duration
}

// Due returns the required protections to try now. It leaves out those that an agent cannot try.
func (s Schedule) Due(required []string, now time.Time, all bool) []string {
	return slices.DeleteFunc(slices.Clone(required), func(name string) bool {
		return nodeconfig.ProtectionNamed(name).TryEvery == 0 || !all && now.Before(s[name].next)
	})
}

// Record notes an attempt at now. Silence does not end a loss, or a busy node would resolve its own page.
func (s Schedule) Record(name string, o Outcome, now time.Time) {
	last, interval := s[name], nodeconfig.ProtectionNamed(name).TryEvery
	if o == kept || o == lost || last.proof.GetResult() != lost.Result {
		last.proof = &agentv1.ProtectionProof{Name: name, Result: o.Result, Time: timestamppb.New(now), Detail: clip.Bytes(o.Detail, 190)}
	}

	if o == kept {
		last.retry, last.next = 0, now.Add(interval)
	} else {
		last.retry = min(max(2*last.retry, firstRetry), interval)
		last.next = now.Add(last.retry)
	}
	s[name] = last
}

// Proofs returns the last attempts on the required protections.
func (s Schedule) Proofs(required []string) (out []*agentv1.ProtectionProof) {
	for _, name := range required {
		if p := s[name].proof; p != nil {
			out = append(out, p)
		}
	}
	return out
}
