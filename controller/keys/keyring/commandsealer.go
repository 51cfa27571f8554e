package keyring

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os/exec"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/trustedfile"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
	"github.com/cassandra-security-manager/csm/shared/text/redact"
)

// KindCommand is the seal.type of CommandSealer.
const KindCommand = "command"

const (
	// CommandTimeout is how long the program of a seal may run.
	CommandTimeout = 20 * time.Second
	// maxCommandOutput is in bytes.
	maxCommandOutput = 16 << 10
	// sealKeySize is that of an AES-256 key, in bytes.
	sealKeySize = 32
)

// The exit codes of a program that a retry does not cure.
const (
	exitUsage   = 2
	exitRefused = 3
)

// CommandSealer seals with a random key that a program wraps, usually with a cloud KMS. It runs `Program wrap Key` and
// `Program unwrap Key`, with raw bytes on stdin and stdout. The program sees neither the KEK nor the associated data.
type CommandSealer struct {
	Program, Key string
	Timeout      time.Duration
	// Logger gets a warning at each run of a program that another user can change. The default is slog's.
	Logger *slog.Logger
}

// commandCopy is the sealed form. Key is the name that wrapped it.
type commandCopy struct {
	Key     string `json:"key"`
	Wrapped []byte `json:"wrapped"`
	Sealed  []byte `json:"sealed"`
}

// Kind returns "command".
func (CommandSealer) Kind() string { return KindCommand }

// Seal also unwraps, because a KMS may allow encryption and deny decryption. That must not show only at the next start.
func (s CommandSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	key := make([]byte, sealKeySize)
	_, _ = rand.Read(key) // never fails (crypto/rand, Go 1.24)
	defer clear(key)

	wrapped, err := s.run("wrap", s.Key, key)
	if err != nil {
		return nil, err
	}
	if bytes.Contains(wrapped, key) {
		return nil, s.errBadOutput("returned the key without encrypting it")
	}

	again, err := s.run("unwrap", s.Key, wrapped)
	if err != nil {
		return nil, err
	}
	defer clear(again)
	if !bytes.Equal(again, key) {
		return nil, s.errBadOutput("unwrapped another key than it had wrapped")
	}

	sealed, err := gcmSeal(key, plain.bytes(), aad)
	if err != nil {
		return nil, err
	}
	return json.Marshal(commandCopy{Key: s.Key, Wrapped: wrapped, Sealed: sealed})
}

// Open tries the configured key, then the one that wrapped the copy. So a new seal.name takes one restart.
func (s CommandSealer) Open(sealed, aad []byte) (Secret, error) {
	var c commandCopy
	if json.Unmarshal(sealed, &c) != nil {
		return Secret{}, errWrongSeal("the key encryption key")
	}

	plain, err := s.openWith(s.Key, c, aad)
	if err != nil && c.Key != s.Key {
		return s.openWith(c.Key, c, aad)
	}
	return plain, err
}

func (s CommandSealer) openWith(name string, c commandCopy, aad []byte) (Secret, error) {
	key, err := s.run("unwrap", name, c.Wrapped)
	if err != nil {
		return Secret{}, err
	}
	defer clear(key)

	if len(key) != sealKeySize {
		return Secret{}, s.errBadOutput("unwrapped something other than a key of 32 bytes")
	}
	return gcmOpen(key, c.Sealed, aad)
}

func (CommandSealer) canSeal() bool { return true }

// isCurrent compares names, because AWS decrypts with the previous key whichever key the request names.
func (s CommandSealer) isCurrent(sealed []byte) bool {
	var c commandCopy
	return json.Unmarshal(sealed, &c) == nil && c.Key == s.Key
}

// unsafePath returns the file or folder through which another user can change the program or its interpreter, or "".
// A missing program is left to run, which reports it.
func (s CommandSealer) unsafePath() string {
	for _, program := range []string{s.Program, trustedfile.Interpreter(s.Program)} {
		if program == "" {
			continue
		}

		_, err := trustedfile.Check(program)
		if unsafe, ok := errors.AsType[*trustedfile.UnsafeError](err); ok {
			return unsafe.Path
		}
	}
	return ""
}

func (s CommandSealer) run(verb, key string, input []byte) ([]byte, error) {
	if path := s.unsafePath(); path != "" {
		cmp.Or(s.Logger, slog.Default()).Warn("another user can change the seal's program, and so get the seal's key",
			"program", s.Program, "path", path)
	}

	ctx, cancel := context.WithTimeout(context.Background(), s.Timeout)
	defer cancel()

	var stdout, stderr cappedBuffer
	cmd := exec.CommandContext(ctx, s.Program, verb, key)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &stdout, &stderr
	cmd.WaitDelay = time.Second // a child of the program may keep the pipes open
	err := cmd.Run()

	switch {
	case err != nil && ctx.Err() != nil:
		return nil, fault.New(fault.Unavailable, "seal-command", "%s did not %s the seal's key within %s", s.Program, verb, s.Timeout).
			Do("check the network path to the KMS; a starting controller retries")
	case err != nil:
		return nil, s.errFailed(verb, err, string(stderr.data))
	case len(stdout.data) == 0 || stdout.overflowed:
		return nil, s.errBadOutput("wrote nothing, or more than 16 KiB")
	}
	return stdout.data, nil
}

func (s CommandSealer) errFailed(verb string, err error, stderr string) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return fault.Wrap(err, fault.Invalid, "seal-command", "the program of the seal cannot be run").
			Do("install %s; under systemd it must be in ExecPaths= of the unit", s.Program)
	}

	code := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	}
	if said := strings.Join(strings.Fields(redact.Output(stderr)), " "); said != "" {
		err = errors.New(clip.Bytes(said, 600))
	}

	switch code {
	case exitUsage:
		return fault.Wrap(err, fault.Invalid, "seal-command", "%s does not accept the name of the seal's key", s.Program).
			Do("correct seal.name")
	case exitRefused:
		return fault.Wrap(err, fault.Refused, "seal-command", "%s was not allowed to %s the seal's key", s.Program, verb).
			Do("check that the key exists and is enabled, and that this host may encrypt and decrypt with it")
	}
	return fault.Wrap(err, fault.Unavailable, "seal-command", "%s failed to %s the seal's key", s.Program, verb).
		Do("check the KMS and this host's credentials; a starting controller retries")
}

func (s CommandSealer) errBadOutput(what string) error {
	return fault.New(fault.Refused, "seal-command", "%s %s", s.Program, what).Do("see docs/guides/keys.md for what the program must do")
}

// cappedBuffer keeps the first maxCommandOutput bytes.
type cappedBuffer struct {
	data       []byte
	overflowed bool
}

func (b *cappedBuffer) Write(p []byte) (int, error) {
	n := min(len(p), maxCommandOutput-len(b.data))
	b.data, b.overflowed = append(b.data, p[:n]...), b.overflowed || n < len(p)
	return len(p), nil
}
