package sealing

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// payloadAAD cannot name the event, which gets its ID in Apply. The Merkle tree binds a payload to its event.
const payloadAAD = "csm audit payload v1"

// withheldText replaces a text that a controller may not record and cannot seal.
const withheldText = "(withheld outside the tenant's regions)"

func (l *Log) sealPayload(ctx context.Context, tenant string, payload events.Event) ([]byte, error) {
	return l.Keyring.SealFor(ctx, resource.Tenant(tenant), payloadAAD, keyring.NewSecret(payload.Encode()))
}

// lacksKey reports whether err means that this controller cannot seal for a tenant, however often it tries.
func lacksKey(err error) bool {
	return fault.HasReason(err, keyring.ReasonElsewhere) || fault.HasReason(err, "shredded") || fault.HasReason(err, "sealed")
}

// Events returns an Append that seals the payloads of bound tenants' events.
func (l *Log) Events(next events.Append) events.Append {
	return func(ctx context.Context, id string, batch []events.Event) (err error) {
		out := make([]events.Event, len(batch))
		for i, e := range batch {
			if out[i], err = l.sealEvent(ctx, e); err != nil {
				return err
			}
		}
		return next(ctx, id, out)
	}
}

func (l *Log) sealEvent(ctx context.Context, e events.Event) (events.Event, error) {
	tenant := cmp.Or(e.Tenant, events.TenantOf(e.Resource))
	if bound, err := l.isBound(ctx, tenant); !bound {
		return e, err
	}
	rest, payload := e.SplitPayload()
	sealed, err := l.sealPayload(ctx, tenant, payload)
	if !lacksKey(err) {
		return rest.WithSealed(sealed), err
	}
	// Without the key, this controller knows a tenant's names only from a request that it could not pass on.
	if e.Actor != "system" && e.Result != events.OK {
		if e.Message = withheldText; e.Reason != "" {
			e.Reason = withheldText
		}
	}
	return e, nil
}

// OpenEvent returns the event with its payloads put back. If it fails, it returns the event unchanged.
func (r Reader) OpenEvent(ctx context.Context, e events.Event) (events.Event, error) {
	opened, err := r.openDecision(ctx, e)
	if err != nil {
		return e, err
	}
	for _, text := range e.Sealed {
		sealed, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return e, fmt.Errorf("decode a payload of audit event %d: %w", e.Seq, err)
		}
		plain, err := r.Keyring.Open(ctx, payloadAAD, sealed)
		if err != nil {
			return e, err
		}
		payload, err := events.Entry{Seq: e.Seq, Body: plain.Reveal()}.Event()
		if err != nil {
			return e, err
		}
		opened = opened.WithPayload(payload)
	}
	opened.Sealed = nil
	return opened, nil
}
