package jobs

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxPrincipal is the bound of StartJob.principal.
const maxPrincipal = 96 << 10

// storedPrincipal is what access decisions need of a principal. It holds no credential and no expiry, because a job
// outlives the session that started it.
type storedPrincipal struct {
	Actor   string           `json:"actor"`
	Subject string           `json:"subject"`
	Groups  []string         `json:"groups,omitempty"`
	Name    string           `json:"name,omitempty"`
	Method  rest.LoginMethod `json:"method"`
	MFA     bool             `json:"mfa,omitempty"`
	Limit   *rest.Limit      `json:"limit,omitempty"`
	UID     string           `json:"uid,omitempty"`
}

// EncodePrincipal compresses, so that a user in thousands of groups fits into a command. It returns nil for the empty
// principal of work outside a request.
func EncodePrincipal(p *rest.Principal) ([]byte, error) {
	if p.Actor == "" {
		return nil, nil
	}
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.DefaultCompression)
	if err != nil {
		return nil, err
	}
	stored := storedPrincipal{p.Actor, p.Subject, p.Groups, p.Name, p.Method, p.MFA, p.Limit, p.UID}
	if err := json.NewEncoder(w).Encode(stored); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	if out.Len() > maxPrincipal {
		return nil, fault.New(fault.Invalid, "too-many-groups", "a job cannot record your %d groups", len(p.Groups)).
			Do("start it with an API key")
	}
	return out.Bytes(), nil
}

// DecodePrincipal is the inverse of EncodePrincipal.
func DecodePrincipal(b []byte) (*rest.Principal, error) {
	var s storedPrincipal
	if err := json.NewDecoder(flate.NewReader(bytes.NewReader(b))).Decode(&s); err != nil {
		return nil, fmt.Errorf("decode the job's principal: %w", err)
	}
	return &rest.Principal{Actor: s.Actor, Subject: s.Subject, Groups: s.Groups, Name: s.Name, Method: s.Method, MFA: s.MFA,
		Limit: s.Limit, UID: s.UID, Stored: true}, nil
}
