package ledger

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// recentRows is how many of the newest rows searchRecent reads at most.
const recentRows = 500

// searchRecent answers a search for a common part of names, such as a domain, from the newest rows. The index of names
// would first collect every match, which takes seconds among a million. It returns nil unless it finds limit matches.
func (l *Replicated) searchRecent(ctx context.Context, q state.Querier, f Filter, after *position, limit int) ([]*Certificate, error) {
	text := parseText(f.Text)
	parts := []string{text.name, strings.ToLower(f.NameContains)}
	onlyNames := text.prefixes == nil && text.serial == nil
	if !onlyNames || parts[0]+parts[1] == "" || cmp.Or(f.Order, ByNewest) != ByNewest || limit > recentRows {
		return nil, nil
	}
	f.Text, f.NameContains = "", ""
	w, err := l.where(f)
	if err != nil {
		return nil, err
	}
	before := int64(math.MaxInt64)
	if after != nil {
		before = int64(after.seq)
	}
	w.add("c.seq IN (SELECT seq FROM certificates WHERE seq < ? ORDER BY seq DESC LIMIT ?)", before, recentRows)
	rows, err := q.QueryContext(ctx, `SELECT `+columns+` FROM certificates c NOT INDEXED`+w.String()+` ORDER BY c.seq DESC`, w.args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var found []*Certificate
	for rows.Next() {
		c, err := scanCertificate(rows)
		if err != nil {
			return nil, err
		}
		if len(c.DER) == 0 { // its names are elsewhere
			return nil, nil
		}
		if !mayHaveNamePart(c, parts[0]) || !mayHaveNamePart(c, parts[1]) {
			continue
		}
		if l.complete(c); hasNamePart(c, parts[0]) && hasNamePart(c, parts[1]) {
			if found = append(found, c); len(found) == limit {
				return found, nil
			}
		}
	}
	return nil, rows.Err()
}

// mayHaveNamePart rules most certificates out without parsing them, which would take longer than the rest of a search.
// Names stand in the DER as text, except addresses and the subjects of some imported CAs.
func mayHaveNamePart(c *Certificate, part string) bool {
	maybeAddress := strings.Trim(part, "0123456789abcdef.:") == ""
	return maybeAddress || c.Template == "root" || c.Template == "issuer" || bytes.Contains(bytes.ToLower(c.DER), []byte(part))
}

func hasNamePart(c *Certificate, part string) bool {
	if part == "" {
		return true
	}
	parsed, err := c.Parsed()
	if err != nil {
		return false
	}
	names := slices.Concat(c.Names.DNS, c.Names.IPStrings(), c.Names.URIs, []string{parsed.Subject.CommonName})
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(strings.ToLower(name), part) })
}
