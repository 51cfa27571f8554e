// Package released holds today's programs to what the released ones did: what was stored with the release opens, what talked
// to it goes on talking. README.md says how, and how to make the fixtures again.
package released
