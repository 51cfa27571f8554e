// Package fault is the catalogue of errors that cross a boundary. REST, gRPC, the command line and the replicated state
// machine all use it. An error that leaves a program says what went wrong and what to do next.
//
// A fault is data: it passes through the raft log and the network unchanged. A refusal by Apply therefore reads the
// same on every controller and in the user's terminal.
package fault

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Code classifies a fault. The set is closed; its numbers are part of the wire format.
type Code uint32

// The catalogue. Comments give the HTTP status and the exit code of the three programs.
const (
	Internal        Code = 0  // 500, exit 1: a defect or a broken machine
	Invalid         Code = 1  // 400, exit 2: the request can never succeed as it stands
	Unauthenticated Code = 2  // 401, exit 7: login or certificate needed
	Refused         Code = 3  // 403, exit 3: a gate, policy or permission said no; nothing changed
	NotFound        Code = 4  // 404, exit 4
	Unavailable     Code = 5  // 503, exit 5: safe to retry; nothing was done, or the same id returns the result
	Stale           Code = 6  // 412, exit 6: plan hash, etag or generation no longer current
	Conflict        Code = 7  // 409, exit 3: exists already, or another actor holds it
	Exhausted       Code = 8  // 429, exit 3: a cap or quota
	Unknown         Code = 9  // 504, exit 5: outcome not known; retry with the same id only
	Partial         Code = 10 // 207, exit 8: partly done, the list says what
	Running         Code = 11 // 202, exit 9: still running
	Differs         Code = 12 // 200, exit 10: differences or findings were printed
)

var names = [...]string{"internal", "invalid", "unauthenticated", "refused", "not-found", "unavailable", "stale",
	"conflict", "exhausted", "unknown-outcome", "partial", "running", "differs"}

// String is the stable lower-case name used in JSON and logs.
func (c Code) String() string {
	if int(c) < len(names) {
		return names[c]
	}
	return "internal"
}

// ParseCode is the inverse of String; unknown names are Internal.
func ParseCode(s string) Code {
	for i, n := range names {
		if n == s {
			return Code(i)
		}
	}
	return Internal
}

// Error is a fault. Reason is a stable kebab-case word for machines ("token-used"), Message says what happened,
// Remedy says what to do next. Neither ever holds a secret.
type Error struct {
	Code    Code
	Reason  string
	Message string
	Remedy  string
	// RetryAfter is how long to wait before a retry; zero if unknown.
	RetryAfter time.Duration
	cause      error
	situation  string
	form       Form
}

// Form is how a user with a form corrects a fault, in place of a remedy that names a flag or a command. It reaches REST clients,
// but does not pass through the raft log or gRPC.
type Form struct {
	// Field is the member of the request that is wrong or missing.
	Field string
	// Operation is the ID of the operation that must come first, and Resource the full name of what it acts on.
	Operation, Resource string
}

// New builds a fault; reason is a stable kebab-case word.
func New(code Code, reason, format string, args ...any) *Error {
	return &Error{Code: code, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// NoReason returns the fault for a request that lacks a reason for the audit log.
func NoReason() *Error {
	return New(Invalid, "no-reason", "give a reason").Do("add --reason 'words for the audit log'").In("reason")
}

// Wrap builds a fault around cause and appends its text to the message. errors.Is and errors.As see the cause, but only
// in this process.
func Wrap(cause error, code Code, reason, format string, args ...any) *Error {
	e := New(code, reason, format, args...)
	e.Message += ": " + cause.Error()
	e.cause = cause
	return e
}

// Do adds what the reader should do next and returns the same fault.
func (e *Error) Do(format string, args ...any) *Error {
	e.Remedy = fmt.Sprintf(format, args...)
	return e
}

// InCase names the situation if a released reason covers several, and returns the same fault. The word reaches REST clients, but
// does not pass through the raft log or gRPC.
func (e *Error) InCase(word string) *Error {
	e.situation = word
	return e
}

// Case returns the word of InCase, or "".
func (e *Error) Case() string { return e.situation }

// In sets Form.Field and returns the same fault.
func (e *Error) In(field string) *Error {
	e.form.Field = field
	return e
}

// Via sets Form.Operation and Form.Resource, and returns the same fault.
func (e *Error) Via(operation, resource string) *Error {
	e.form.Operation, e.form.Resource = operation, resource
	return e
}

// Form returns what In and Via have set.
func (e *Error) Form() Form { return e.form }

// After sets RetryAfter and returns the same fault.
func (e *Error) After(d time.Duration) *Error {
	e.RetryAfter = d
	return e
}

func (e *Error) Error() string {
	if e.Remedy == "" {
		return e.Message
	}
	return e.Message + "; " + e.Remedy
}

// Unwrap gives errors.Is and errors.As the cause.
func (e *Error) Unwrap() error { return e.cause }

// From finds the fault in an error chain. Deadlines and cancellations become Unavailable, everything else Internal.
// It returns nil for nil.
func From(err error) *Error {
	if err == nil {
		return nil
	}
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return Wrap(err, Unavailable, "timeout", "gave up waiting").Do("try again")
	}
	return Wrap(err, Internal, "internal", "internal error")
}

// Is reports whether the error chain holds a fault of this code.
func Is(err error, code Code) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == code
}

// HasReason reports whether the error chain holds a fault with this reason.
func HasReason(err error, reason string) bool {
	var e *Error
	return errors.As(err, &e) && e.Reason == reason
}
