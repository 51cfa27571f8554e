package events

import (
	"cmp"
	"encoding/base64"
	"maps"
	"slices"
)

// SealedText stands in an event for a reason or a message that is in Event.Sealed.
const SealedText = "(sealed)"

// SplitPayload returns the event without its free text and values, and an event with only those.
func (e Event) SplitPayload() (rest, payload Event) {
	payload = Event{Message: e.Message, Reason: e.Reason, Details: e.Details, Before: e.Before, After: e.After}
	e.Details, e.Before, e.After = nil, nil, nil
	for _, text := range []*string{&e.Message, &e.Reason} {
		if *text != "" {
			*text = SealedText
		}
	}
	return e, payload
}

// WithSealed returns the event with one more encrypted payload. An empty one is left out.
func (e Event) WithSealed(ciphertext []byte) Event {
	if len(ciphertext) > 0 {
		e.Sealed = append(slices.Clip(e.Sealed), base64.StdEncoding.EncodeToString(ciphertext))
	}
	return e
}

// WithPayload returns the event with a decrypted payload put back.
func (e Event) WithPayload(payload Event) Event {
	if e.Message == SealedText {
		e.Message = cmp.Or(payload.Message, SealedText)
	}
	if e.Reason == SealedText {
		e.Reason = cmp.Or(payload.Reason, SealedText)
	}
	e.Details, e.Before, e.After = e.Details.with(payload.Details), e.Before.with(payload.Before), e.After.with(payload.After)
	return e
}

func (v Values) with(more Values) Values {
	if len(more) == 0 {
		return v
	}
	all := maps.Clone(more)
	maps.Copy(all, v)
	return all
}
