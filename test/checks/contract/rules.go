package contract

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A rule compares one fact of the release with the same fact now. It gives what was broken, or "".
type rule func(key string, was, now value) string

// value is that of a fact which may be absent.
type value struct {
	text string
	has  bool
}

func (v value) String() string {
	switch {
	case !v.has:
		return "none"
	case v.text == "":
		return "set"
	}
	return v.text
}

func valueOf(f Facts, key string) value {
	text, has := f.Get(key)
	return value{text, has}
}

// same allows no change.
func same(key string, was, now value) string {
	if was == now {
		return ""
	}
	return fmt.Sprintf("%s was %s, is %s", key, was, now)
}

// kept allows a fact to appear, and then no change.
func kept(key string, was, now value) string {
	if !was.has {
		return ""
	}
	return same(key, was, now)
}

// given is for what callers rely on: it may appear and not go.
func given(key string, was, now value) string {
	if was.has && !now.has {
		return fmt.Sprintf("no longer %s", key)
	}
	return ""
}

// always is for fields that each answer has.
func always(_ string, was, now value) string {
	if was.has && !now.has {
		return "may be missing now"
	}
	return ""
}

// demanded is for what callers must do: it may go and not appear.
func demanded(key string, was, now value) string {
	if was.has || !now.has {
		return ""
	}
	if now.text != "" {
		return fmt.Sprintf("is %s now: %s", key, now.text)
	}
	return fmt.Sprintf("is %s now", key)
}

// most is an upper bound: absent means none.
func most(key string, was, now value) string { return bound(key, was, now, 1) }

// least is a lower bound: absent means none.
func least(key string, was, now value) string { return bound(key, was, now, -1) }

func bound(key string, was, now value, sign float64) string {
	if !now.has {
		return ""
	}
	n, errNow := strconv.ParseFloat(now.text, 64)
	w, errWas := strconv.ParseFloat(was.text, 64)
	if errNow == nil && was.has && errWas == nil && sign*n >= sign*w {
		return ""
	}
	return fmt.Sprintf("%s was %s, is %s", key, was, now)
}

// accepted is a set of values that callers may send, joined by "|": none may go. Absent means any value.
func accepted(key string, was, now value) string {
	if !was.has && now.has {
		return fmt.Sprintf("%s was anything, is only %s", key, now)
	}
	return told(key, was, now)
}

// told is a set of values that callers know from answers: none may go, new ones are additions.
func told(key string, was, now value) string {
	if !was.has || !now.has {
		return ""
	}
	if gone := without(was, now); len(gone) > 0 {
		return fmt.Sprintf("%s no longer has %s", key, strings.Join(gone, ", "))
	}
	return ""
}

// answered is a set of types in answers: a client meets no type that it did not know.
func answered(key string, was, now value) string {
	if more := without(now, was); was.has && len(more) > 0 || was.has != now.has {
		return same(key, was, now)
	}
	return ""
}

func without(a, b value) (out []string) {
	have := strings.Split(b.text, "|")
	for x := range strings.SplitSeq(a.text, "|") {
		if !slices.Contains(have, x) {
			out = append(out, x)
		}
	}
	return out
}

// free is for facts that callers do not depend on.
func free(string, value, value) string { return "" }

// Rules say by which rule each fact is compared. A fact without one is an error, so that none goes unseen.
type Rules map[string]rule

// broken are the facts that were taken back or made stricter.
func (r Rules) broken(was, now Facts) (out []string) {
	seen := map[string]bool{}
	for _, f := range slices.Concat(was, now) {
		if seen[f.Key] {
			continue
		}
		seen[f.Key] = true
		compare, ok := r[f.Key]
		if !ok {
			out = append(out, fmt.Sprintf("the fact %q has no rule: add one to rules in test/checks/contract/surfaces.go", f.Key))
			continue
		}
		if what := compare(f.Key, valueOf(was, f.Key), valueOf(now, f.Key)); what != "" {
			out = append(out, what)
		}
	}
	return out
}
