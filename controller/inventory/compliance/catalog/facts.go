package catalog

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// The kinds of subjects.
const (
	Certificate = "certificate"
	Chain       = "chain"
	Endpoint    = "endpoint"
	Key         = "key"
	Authority   = "authority"
	Node        = "node"
	Ring        = "ring"
	Access      = "access"
	System      = "system"
)

// Facts are what CSM knows about a subject, by name. A fact that CSM does not know is absent.
type Facts map[string]any

// schema lists the facts of each kind of subject by their types. docs/guides/compliance.md describes them.
var schema = map[string]struct{ bools, ints, strings, lists, durations string }{
	Chain: {strings: "host", lists: "problems trust_problems name_problems"},
	Certificate: {bools: "ca self_signed managed revoked revocation_checked in_use served hybrid", ints: "key_bits",
		strings: "subject issuer key_type key_algorithm signature cluster", lists: "dns ips uris", durations: "age key_age lifetime remaining"},
	Endpoint:  {bools: "tls plaintext", ints: "port", strings: "address service", lists: "protocols weak_suites"},
	Key:       {strings: "purpose algorithm protection", durations: "age"},
	Authority: {bools: "root publishes_revocations", strings: "name algorithm second_key", durations: "remaining"},
	Node: {bools: "internode_optional internode_client_auth endpoint_verification client_encryption client_optional " +
		"key_shared key_readable " +
		"verifies_post_quantum login_required restart_pending public_client_certificate runs_as_root audit_log",
		strings: "name cluster version internode_encryption client_auth authenticator authorizer network_authorizer " +
			"user group java_version log_level",
		ints: "major_version", lists: "concerns weak_tls_settings privileges", durations: "java_age"},
	Ring: {ints: "nodes unmanaged_stores overdue_stores", strings: "name authority", bools: "default_password default_superuser",
		lists: "superusers inherited_superusers broad_roles"},
	Access: {bools: "require_mfa", ints: "min_password_length max_failures", lists: "approval_actions",
		durations: "lockout session_idle disable_unused_after"},
	System: {bools: "fips_mode audit_log", strings: "ca_key_protection", durations: "audit_retention"},
}

// variables holds the type of each fact by its full name, such as "certificate.key_bits".
var variables = sync.OnceValue(func() map[string]*cel.Type {
	all := map[string]*cel.Type{}
	for kind, s := range schema {
		for t, names := range map[*cel.Type]string{cel.BoolType: s.bools, cel.IntType: s.ints, cel.StringType: s.strings,
			cel.ListType(cel.StringType): s.lists, cel.DurationType: s.durations} {
			for name := range strings.FieldsSeq(names) {
				all[kind+"."+name] = t
			}
		}
	}
	for _, r := range safety.Rules {
		if r.Observe != nil {
			all[r.Subject+"."+r.Fact()] = cel.BoolType
		}
	}
	return all
})

// FactNames returns the sorted full names of all facts.
func FactNames() []string { return slices.Sorted(maps.Keys(variables())) }

// dialect declares each fact as a variable with a dotted name. An absent fact is then an error only where the result
// depends on it: false && unknown is false.
var dialect = sync.OnceValue(func() *policy.Dialect {
	var options []cel.EnvOption
	for name, t := range variables() {
		options = append(options, cel.Variable(name, t))
	}
	d, err := policy.NewDialect("docs/guides/compliance.md", options...)
	if err != nil {
		panic(err) // constants
	}
	return d
})

// ResolveName implements cel.Activation.
func (f Facts) ResolveName(name string) (any, bool) {
	_, fact, _ := strings.Cut(name, ".")
	v, known := f[fact]
	return v, known
}

// Parent implements cel.Activation.
func (Facts) Parent() cel.Activation { return nil }

var (
	quoted = regexp.MustCompile(`"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|//.*`)
	dotted = regexp.MustCompile(`\b(\w+)\.\w+`)
)

// checkFactNames reports a misspelled fact, or one of another kind of subject. CEL would only call the kind undeclared.
func checkFactNames(p *config.Problems, key, text, kind string) bool {
	for _, m := range dotted.FindAllStringSubmatch(quoted.ReplaceAllString(text, `""`), -1) {
		if _, isKind := schema[m[1]]; !isKind || m[1] == kind && variables()[m[0]] != nil {
			continue
		}
		own := slices.DeleteFunc(FactNames(), func(name string) bool { return !strings.HasPrefix(name, kind+".") })
		p.Add(key, fmt.Sprintf("a rule about the subject %s has no fact %.80s", kind, m[0]), suggest(m[0], own))
		return false
	}
	return true
}

func suggest(word string, names []string) string {
	if nearest := config.Nearest(word, names); nearest != "" {
		return "did you mean " + nearest + "?"
	}
	return "use one of " + strings.Join(names, ", ")
}
