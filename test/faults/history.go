//go:build linux

package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// Action is what a client asks of one resource.
type Action string

// A policy is a register: its text is set after the version that the client knows, and read. A certificate is issued once, and revoked.
// An access is granted once, and ended. A use of it is in the history only if it changed something.
const (
	Set    Action = "set"
	Get    Action = "get"
	Issue  Action = "issue"
	Revoke Action = "revoke"
	Grant  Action = "grant"
	End    Action = "end"
	Use    Action = "use"
)

// Input of an operation.
type Input struct {
	Do  Action
	Key string
	// Value and After are those of Set. For End and Use, Value says how.
	Value string
	After int
}

// onlyObserves reports whether the operation leaves its resource as it is.
func (in Input) onlyObserves() bool { return in.Do == Get || in.Do == Use }

// State of a resource, and the answer to Get: the version and text of a policy, or what a certificate is.
type State struct {
	Version int
	Value   string
}

// Output of an operation.
type Output struct {
	State
	// Refused: another version than After was found. Unknown: no answer, it may have been done, and may yet be.
	Refused, Unknown bool
	// By is the controller that answered.
	By string
}

const (
	active  = "active"
	revoked = "revoked"
)

// step reports whether an operation can have had this output in a state, and what it leaves.
func step(s State, in Input, out Output) (bool, State) {
	switch in.Do {
	case Get:
		return out.State == s, s
	case Use:
		return s.Value == active, s
	case Issue, Grant:
		return s == State{}, State{Value: active}
	case Revoke, End:
		return s.Value != "", State{Value: revoked}
	}
	found := in.After == s.Version
	next := State{s.Version + 1, in.Value}
	switch {
	case out.Refused:
		return !found, s
	case out.Unknown && !found:
		return true, s
	}
	return found && (out.Unknown || out.State == next), next
}

var model = porcupine.Model{
	Init: func() any { return State{} },
	Step: func(s, in, out any) (bool, any) { return step(s.(State), in.(Input), out.(Output)) },
}

// History is what clients saw.
type History struct {
	began time.Time
	mu    sync.Mutex
	ops   []porcupine.Operation
	stale []porcupine.Operation
}

// Add an operation that began at a time and ended now.
func (h *History) Add(client int, in Input, out Output, began time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	op := porcupine.Operation{ClientId: client, Input: in, Output: out, Call: int64(began.Sub(h.began)), Return: int64(time.Since(h.began))}
	if out.Unknown {
		op.Return = math.MaxInt64
	}
	h.ops = append(h.ops, op)
}

// AddStale adds a read that may answer from the past, but not from the future.
func (h *History) AddStale(client int, in Input, out Output, began time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stale = append(h.stale,
		porcupine.Operation{ClientId: client, Input: in, Output: out, Call: int64(began.Sub(h.began)), Return: int64(time.Since(h.began))})
}

// checkFor bounds the search of one resource's history.
const checkFor = 30 * time.Second

// Check says what no sequence of the operations explains, each at one moment between its call and its answer. It gives the smallest part
// that shows it.
func (h *History) Check() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	byKey := map[string][]porcupine.Operation{}
	for _, op := range h.ops {
		key := op.Input.(Input).Key
		byKey[key] = append(byKey[key], op)
	}
	for key, ops := range byKey {
		for _, part := range splitUses(ops) {
			switch porcupine.CheckOperationsTimeout(model, part, checkFor) {
			case porcupine.Illegal:
				return fmt.Errorf("the answers about %s contradict each other; the smallest part that shows it:\n%s", key, show(smallest(part)))
			case porcupine.Unknown:
				return fmt.Errorf("the history of %s is too long to be checked: %d operations", key, len(part))
			}
		}
	}
	return checkStale(h.stale, byKey)
}

// splitUses returns a history without its uses, and once more with each of them. Uses do not depend on each other, and the search
// would try every order of the dozens that wait at one controller.
func splitUses(ops []porcupine.Operation) [][]porcupine.Operation {
	isUse := func(op porcupine.Operation) bool { return op.Input.(Input).Do == Use }
	others := slices.DeleteFunc(slices.Clone(ops), isUse)

	parts := [][]porcupine.Operation{others}
	for _, op := range ops {
		if isUse(op) {
			parts = append(parts, append(slices.Clone(others), op))
		}
	}
	return parts
}

// checkStale: what a stale read says had been asked for before the read ended.
func checkStale(reads []porcupine.Operation, byKey map[string][]porcupine.Operation) error {
	for _, r := range reads {
		in, out := r.Input.(Input), r.Output.(Output)
		possible := out.State == State{} || slices.ContainsFunc(byKey[in.Key], func(op porcupine.Operation) bool {
			w, answer := op.Input.(Input), op.Output.(Output)
			if op.Call > r.Return {
				return false
			}
			switch w.Do {
			case Set:
				return !answer.Refused && w.Value == out.Value && (answer.Unknown || answer.Version == out.Version)
			case Issue:
				return out.Value == active
			case Revoke:
				return out.Value == revoked
			}
			return false
		})
		if !possible {
			return fmt.Errorf("a stale read gave what was not written yet:\n%s", show([]porcupine.Operation{r}))
		}
	}
	return nil
}

// smallest returns a part of a history that has no explanation either: nothing after the first contradiction, and no
// read without which there is none. Leaving out a write could make a contradiction of its own.
func smallest(ops []porcupine.Operation) []porcupine.Operation {
	bad := func(ops []porcupine.Operation) bool {
		return porcupine.CheckOperationsTimeout(model, ops, checkFor) == porcupine.Illegal
	}
	ops = slices.Clone(ops)
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return int(min(max(a.Return-b.Return, -1), 1)) })
	for _, end := range ops {
		if until := before(ops, end.Return); bad(until) {
			ops = until
			break
		}
	}
	for i := len(ops) - 1; i >= 0; i-- {
		if without := slices.Delete(slices.Clone(ops), i, i+1); ops[i].Input.(Input).onlyObserves() && bad(without) {
			ops = without
		}
	}
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return int(min(max(a.Call-b.Call, -1), 1)) })
	return ops
}

// before is the history as it was known at a moment: what had not been answered was unknown.
func before(ops []porcupine.Operation, moment int64) (out []porcupine.Operation) {
	for _, op := range ops {
		switch {
		case op.Call > moment || op.Return > moment && op.Input.(Input).onlyObserves():
			continue
		case op.Return > moment:
			op.Output, op.Return = Output{Unknown: true}, math.MaxInt64
		}
		out = append(out, op)
	}
	return out
}

func show(ops []porcupine.Operation) string {
	var b strings.Builder
	for _, op := range ops {
		in, out := op.Input.(Input), op.Output.(Output)
		end := "   never"
		if op.Return != math.MaxInt64 {
			end = fmt.Sprintf("%7.3fs", time.Duration(op.Return).Seconds())
		}
		fmt.Fprintf(&b, "%7.3fs to %s  client %d: %s %s", time.Duration(op.Call).Seconds(), end, op.ClientId, in.Do, in.Key)
		if in.Do == Set {
			fmt.Fprintf(&b, " to %q after version %d", in.Value, in.After)
		} else if in.Value != "" {
			fmt.Fprintf(&b, " (%s)", in.Value)
		}
		switch {
		case out.Unknown:
			b.WriteString(": no answer")
		case out.Refused:
			fmt.Fprintf(&b, ": %s refused it", out.By)
		default:
			fmt.Fprintf(&b, ": %s says version %d, %q", out.By, out.Version, out.Value)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
