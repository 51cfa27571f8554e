package former

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
)

const (
	// maxMessage bounds a question and an answer, in bytes. A proof has about 500.
	maxMessage = 4 << 10
	// askTimeout is enough for a handshake and a round trip between continents.
	askTimeout = 2 * time.Second
)

// Question is what the caller of an inquiry sends. The name of the protocol, transport.Inquiry, has its version.
type Question struct {
	// Stopped means that the caller has accepted a proof, and serves nothing.
	Stopped bool `json:"stopped,omitempty"`
	// Signer is the key of the member whose proof the caller is about to accept. Optional.
	Signer []byte `json:"signer,omitempty"`
}

// Answer is the reply to a Question.
type Answer struct {
	// Proof is nil unless the server has recovered the system, or was stopped by that proof.
	Proof *Proof `json:"proof,omitempty"`
	// SignerRemoved means that an administrator has removed Question.Signer from the system.
	SignerRemoved bool `json:"signerRemoved,omitempty"`
}

// Ask returns the answer of whatever listens at an address, and the key that it holds.
func Ask(ctx context.Context, t *transport.Transport, address string, q Question) (a Answer, key [32]byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	key, err = t.Inquire(ctx, address, func(c io.ReadWriter) error {
		if err := json.NewEncoder(c).Encode(q); err != nil {
			return fmt.Errorf("send the question: %w", err)
		}
		return read(c, &a)
	})
	return a, key, err
}

// Reply reads one question, and sends the answer to it.
func Reply(c io.ReadWriter, answer func(Question) (Answer, error)) error {
	var q Question
	if err := read(c, &q); err != nil {
		return err
	}

	a, err := answer(q)
	if err != nil {
		return err
	}
	return json.NewEncoder(c).Encode(a)
}

func read(from io.Reader, message any) error {
	if err := json.NewDecoder(io.LimitReader(from, maxMessage)).Decode(message); err != nil {
		return fmt.Errorf("read a message of the inquiry: %w", err)
	}
	return nil
}
