package keyringapi

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
)

const rotationKind = "key-rotation"

type rotationParams struct {
	// Tenant is empty to rotate the keys of the system and of all tenants.
	Tenant string `json:"tenant,omitempty"`
}

type rotationCheckpoint struct {
	// Rotated counts the replaced data keys. Scope is the scope of the last one; scopes come in descending order.
	Rotated int64  `json:"rotated"`
	Scope   string `json:"scope"`
}

func (d Deps) rotationJob() jobs.Kind {
	return jobs.Kind{Name: rotationKind, Permission: "dek:rotate", Run: d.runRotation,
		CanRun: func(jobs.Job) bool { return d.Keyring.Unsealed() }}
}

// rotateAndWait runs a rotation as a job and waits for it.
func (d Deps) rotateAndWait(ctx context.Context, tenant, reason string) (out Rotated, err error) {
	// A sealed controller refuses before it creates a job, so that the client tries the next one.
	if err := d.Keyring.Unseal(ctx); err != nil {
		return out, err
	}
	r := jobs.Request{Kind: rotationKind, Target: "system/deks", Title: "Rotate all data encryption keys",
		Params: rotationParams{tenant}, Reason: reason}
	if tenant != "" {
		r.Title = "Rotate the data encryption key of tenant " + tenant
	}
	err = d.Env.Jobs.Do(ctx, r, &out)
	return out, err
}

func (d Deps) runRotation(ctx context.Context, run *jobs.Run) (any, error) {
	var params rotationParams
	err := run.Params(&params)
	if err != nil {
		return nil, err
	}
	var out Rotated
	if params.Tenant == "" {
		out.Resealed, err = d.rotateAll(ctx, run)
	} else {
		run.Report(0, 1, "rotating the key of tenant "+params.Tenant)
		var r keyring.Rotation
		r, err = d.Keyring.RotateTenant(ctx, params.Tenant, run.Actor, run.Reason)
		out.Resealed = r.Resealed
	}
	if err == nil {
		out.Rewrapped, out.VaultProblem = d.RewrapInVault(ctx, params.Tenant, run.Actor, run.Reason)
	}
	return out, err
}

func (d Deps) rotateAll(ctx context.Context, run *jobs.Run) (resealed int, err error) {
	var at rotationCheckpoint
	if err := run.Resume(&at); err != nil {
		return 0, err
	}
	left, err := d.Keyring.ActiveDataKeys(ctx)
	if err != nil {
		return 0, err
	}
	left = slices.DeleteFunc(left, func(k keyring.DataKey) bool { return at.Rotated > 0 && k.Scope >= at.Scope })
	total := at.Rotated + int64(len(left)) + 1
	for _, key := range left {
		run.Report(at.Rotated, total, "rotating the key of "+cmp.Or(key.Scope, "the system"))
		if err := d.Keyring.RotateDataKey(ctx, key, run.Actor, run.Reason); err != nil {
			return 0, err
		}
		at = rotationCheckpoint{at.Rotated + 1, key.Scope}
		if err := run.Save(ctx, at); err != nil {
			return 0, err
		}
	}
	run.Report(at.Rotated, total, "encrypting the signing keys again")
	return d.Keyring.Reseal(ctx, run.Actor, run.Reason)
}
