package systemca

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// SystemPlan says what a rotation of the system CA would do.
type SystemPlan struct {
	Kind string `json:"kind" enum:"system"`
	// Before is the issuer that signs now. Pin is the pin of its certificate.
	Before        string   `json:"authorityBefore"`
	After         string   `json:"authorityAfter"`
	Pin           string   `json:"caPin"`
	Phases        []string `json:"phases"`
	KeyProtection string   `json:"keyProtection,omitempty" enum:"hsm,vault" doc:"where the new root's key is made; absent: encrypted in the state"`
	// Controllers and Administrators list the identities to be renewed. Agents counts the agents to be renewed.
	Controllers    []string `json:"controllers"`
	Administrators []string `json:"administrators"`
	Agents         int      `json:"agents"`
	// Away lists the first hundred agents without a stream. The retire waits until they reconnect or are excepted.
	Away      []string `json:"away"`
	AwayTotal int      `json:"awayTotal"`
	Notes     []string `json:"notes"`
	Blockers  []Reason `json:"blockers"`
	Hash      string   `json:"hash" doc:"what start takes; another one when controllers or administrators are others"`

	issuer  *authority.Issuer
	options authority.SuccessionOptions
}

// maxAway is how many disconnected agents a plan lists.
const maxAway = 100

// buildPlan computes what a rotation would do. Agent connections change often, so they are shown but left out of the hash.
func buildPlan(ctx context.Context, q state.Querier, now time.Time, n NewRoot) (SystemPlan, error) {
	p := SystemPlan{Kind: "system", Controllers: []string{}, Administrators: []string{}, Away: []string{}, Blockers: []Reason{}}
	sys, err := authority.InState(ctx, q, authority.SystemName)
	if err != nil {
		return p, err
	}
	p.issuer = sys.Signing("", now)
	if rootExpired(sys, now) {
		p.issuer = sys.ActiveRoot()
	}
	if p.issuer == nil {
		return p, fault.New(fault.Unavailable, "no-root", "the system authority has no root that can sign").Do("restore a backup")
	}
	p.Before, p.After, p.Pin = p.issuer.Name, "a new root", identity.Pin(p.issuer.Certificate)
	if p.options, err = n.resolve(p.issuer); err != nil {
		return p, err
	}
	p.KeyProtection = string(p.options.KeyProtection)
	v, err := loadView(ctx, q, now, row{before: p.Before})
	if err != nil {
		return p, err
	}
	for _, x := range v.Identities {
		switch x.Kind {
		case Controller:
			p.Controllers = append(p.Controllers, x.Name)
		case Admin:
			p.Administrators = append(p.Administrators, x.Name)
		default:
			p.Agents++
			if !x.Connected {
				if p.AwayTotal++; len(p.Away) < maxAway {
					p.Away = append(p.Away, x.Name)
				}
			}
		}
	}
	if r, ok, err := runningRotation(ctx, q); err != nil {
		return p, err
	} else if ok {
		p.Blockers = append(p.Blockers,
			Reason{Code: "one-at-a-time", Cause: cause.Cause{Code: cause.SystemRotationRuns, Name: shortName(r.name)}})
	}
	if v.Frozen != "" {
		p.Blockers = append(p.Blockers, Reason{Code: "frozen", Cause: cause.Cause{Code: cause.SystemFrozen, Detail: v.Frozen}})
	}
	p.Phases = []string{
		"distribute: a new root is made; every controller and every agent takes it into its verifier beside the present one",
		"reissue: controllers take an identity of it one after the other, each seen by another one; then all agents",
		"reissued: nothing moves; csm renews each administrator's certificate at its next use",
		"retire, by hand: the present root leaves every verifier",
	}
	p.Notes = []string{
		"pin in agent.yaml of hosts that are yet to join names the present root: it works until the retire; then the new pin must stand there (`csm status` prints it)",
		"backups made before the retire bring back a system that trusts the present root only: make one after it",
	}
	if n.KeyLost {
		p.Notes = p.Notes[1:]
	}
	p.Notes = append(describeKey(p.issuer.Holder(), p.options), p.Notes...)

	hashed := []any{certificate.Hex(certificate.Fingerprint(p.issuer.Certificate.Raw)), p.Controllers, p.Administrators, p.Blockers}
	if p.options != (authority.SuccessionOptions{KeyProtection: p.issuer.Holder()}) { // the hash covers only options that differ from the default
		hashed = append(hashed, p.options.KeyProtection, p.options.KeyLost)
	}
	p.Hash, err = hashOf(hashed)
	return p, err
}

func hashOf(parts any) (string, error) {
	b, err := json.Marshal(parts)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:]), nil
}

// SystemRetirePlan says what a retire would do, and what blocks it.
type SystemRetirePlan struct {
	Rotation       string   `json:"rotation"`
	WithdrawSHA256 []string `json:"withdrawSha256"`
	Reasons        []Reason `json:"reasons"`
	Hash           string   `json:"hash"`
}

func retirePlan(r row, v View, g Gates) SystemRetirePlan {
	p := SystemRetirePlan{Rotation: r.name, WithdrawSHA256: []string{shortName(r.before)}, Reasons: []Reason{}}
	var held []string
	if r.phase == phases.Reissued {
		for _, x := range g.Ask(StepRetire, v) {
			p.Reasons = append(p.Reasons, x)
			held = append(held, x.Code+" "+x.Node)
		}
	}
	p.Hash, _ = hashOf([]any{r.name, r.phase, held}) // cannot fail for strings
	return p
}
