package inventoryapi

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const filterFields = "status=managed|issued|unmanaged, source=store|file|import|network, cluster=, owner=, idle=true|false, " +
	"notAfter< and notAfter>, or a word in a name, a location or the fingerprint"

// applyFilter narrows q by the terms of a filter.
func applyFilter(q *inventory.Query, tenant, filter string) error {
	return rest.ApplyFilter(filter, filterFields, func(t rest.Term) (ok bool, err error) {
		switch t.Field + t.Op {
		case "notAfter<":
			q.Before, err = rest.TimeOf(q.Now, t.Value)
			return true, err
		case "notAfter>":
			q.From, err = rest.TimeOf(q.Now, t.Value)
			return true, err
		}
		earlier, matches := q.Keep, matcher(tenant, t)
		q.Keep = func(i *inventory.Item) bool { return earlier(i) && matches(i) }
		return matches != nil, nil
	})
}

// matcher returns nil for a term that it does not support.
func matcher(tenant string, t rest.Term) func(*inventory.Item) bool {
	oneOf := func(values ...string) bool { return slices.Contains(values, t.Value) }
	switch term := t.Field + t.Op; {
	case t.Field == "":
		return func(i *inventory.Item) bool { return mentions(i, strings.ToLower(t.Value)) }
	case term == "status=" && oneOf("managed", "issued", "unmanaged"):
		return func(i *inventory.Item) bool { return string(i.Status) == t.Value }
	case term == "source=" && oneOf("store", "file", "import", "network"):
		return func(i *inventory.Item) bool {
			return slices.ContainsFunc(i.Uses, func(u inventory.Use) bool { return string(u.Source) == t.Value })
		}
	case term == "idle=" && oneOf("true", "false"):
		return func(i *inventory.Item) bool { return i.Idle() == (t.Value == "true") }
	case term == "owner=":
		return func(i *inventory.Item) bool { return slices.Contains(i.Owners, t.Value) }
	case term == "cluster=":
		cluster := rest.FullName(tenant, "cluster", t.Value)
		return func(i *inventory.Item) bool {
			return i.Cluster == cluster ||
				slices.ContainsFunc(i.Uses, func(u inventory.Use) bool { return rest.Contains(cluster, u.Resource) })
		}
	}
	return nil
}

func mentions(i *inventory.Item, word string) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), word) }
	digits := strings.ReplaceAll(word, ":", "")
	return strings.HasPrefix(i.SHA256, digits) || hasSerial(i, digits) || has(i.Certificate.Subject.String()) ||
		has(certificate.OfCertificate(i.Certificate).String()) ||
		slices.ContainsFunc(i.Uses, func(u inventory.Use) bool { return has(u.Location) || has(u.Entry) })
}

// hasSerial takes a whole serial in hex. Its first digits would match all certificates of that moment.
func hasSerial(i *inventory.Item, digits string) bool {
	serial := i.Certificate.SerialNumber
	return serial != nil && serial.Text(16) == strings.TrimLeft(strings.TrimPrefix(digits, "0x"), "0")
}

// narrow removes from an item what the caller may not see, and reports whether anything is left. A role on a cluster
// shows what was issued for that cluster and what is on its nodes.
func narrow(reach rest.Reach, i *inventory.Item) bool {
	if reach.Covers(i.Name()) {
		return true
	}
	i.Uses = slices.DeleteFunc(i.Uses, func(u inventory.Use) bool { return !reach.Covers(u.Resource) })
	if i.Application != "" && reach.Covers(i.Application) {
		return true
	}
	i.Application, i.Owners = "", nil
	if i.Cluster != "" && reach.Covers(i.Cluster) {
		return true
	}
	i.Cluster = ""
	return len(i.Uses) > 0
}
