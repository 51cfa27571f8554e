package compliance

import "time"

// Attestation is a person's statement that the manual part of a control is met.
type Attestation struct {
	Actor      string    `json:"actor"`
	Evidence   string    `json:"evidence" doc:"what the person checked, and where the records are"`
	AttestTime time.Time `json:"attestTime"`
	ExpireTime time.Time `json:"expireTime"`
}
