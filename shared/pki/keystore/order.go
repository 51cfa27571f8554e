package keystore

import (
	"slices"
	"unicode/utf16"
)

// keys returns the entries that a JVM can present, in its order of preference. Its key manager iterates over a
// java.util.HashMap of the aliases and takes the first key of the type that the peer asks for.
func (c *contents) keys() []*Entry {
	var out []*Entry
	for _, e := range c.entries {
		if e.PrivateKey && len(e.Chain) > 0 {
			out = append(out, e)
		}
	}
	buckets := uint32(16)
	for len(out) > int(buckets)*3/4 {
		buckets *= 2
	}
	slices.SortStableFunc(out, func(a, b *Entry) int { return int(bucket(a.Alias, buckets)) - int(bucket(b.Alias, buckets)) })
	return out
}

// bucket is the place of a string in a java.util.HashMap of n buckets.
func bucket(s string, n uint32) uint32 {
	h := javaHash(s)
	return (h ^ h>>16) & (n - 1)
}

// javaHash is String.hashCode.
func javaHash(s string) (h uint32) {
	for _, u := range utf16.Encode([]rune(s)) {
		h = 31*h + uint32(u)
	}
	return h
}

// enumerated sorts the entries of a JKS store into java.util.Hashtable order, in which a JVM enumerates them. This
// order breaks ties between keys in the same HashMap bucket (see keys).
func enumerated(entries []*Entry) []*Entry {
	table := make([][]*Entry, 11)
	place := func(into [][]*Entry, e *Entry) {
		i := javaHash(e.Alias) & 0x7fffffff % uint32(len(into))
		into[i] = slices.Insert(into[i], 0, e)
	}
	walk := func(do func(*Entry)) {
		for _, chain := range slices.Backward(table) {
			for _, e := range chain {
				do(e)
			}
		}
	}
	for n, e := range entries {
		if n >= len(table)*3/4 {
			larger := make([][]*Entry, 2*len(table)+1)
			walk(func(e *Entry) { place(larger, e) })
			table = larger
		}
		place(table, e)
	}
	var out []*Entry
	walk(func(e *Entry) { out = append(out, e) })
	return out
}
