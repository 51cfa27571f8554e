package approval

import "context"

type exemptKey struct{}

// Exempt returns a context whose commands the guard in server/effect lets pass. Use it for an effect that follows from an
// earlier decision or that gives nothing to a person, and say why beside the call. docs/guides/access.md lists them.
func Exempt(ctx context.Context) context.Context { return context.WithValue(ctx, exemptKey{}, true) }

// IsExempt reports whether ctx comes from Exempt.
func IsExempt(ctx context.Context) bool { return ctx.Value(exemptKey{}) != nil }
