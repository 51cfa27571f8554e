package auditlog

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	failedLogin = agentv1.SecurityEventKind_SECURITY_EVENT_KIND_FAILED_LOGIN
	denial      = agentv1.SecurityEventKind_SECURITY_EVENT_KIND_DENIAL
	roleChange  = agentv1.SecurityEventKind_SECURITY_EVENT_KIND_ROLE_CHANGE
	login       = agentv1.SecurityEventKind_SECURITY_EVENT_KIND_LOGIN
)

// maxPending is how many different events wait for a report. One more event counts all others.
var maxPending = map[agentv1.SecurityEventKind]int{failedLogin: 20, denial: 20, roleChange: 500}

// maxRoles bounds the remembered names of roles.
const maxRoles = 1000

// Cassandra logs a timeout or a lack of replicas in system_auth under the types of a wrong password and a missing permission.
const (
	uncheckedLogin      = "LOGIN FAILURE; Unable to perform auth"
	uncheckedPermission = "; Unable to perform authorization"
	uncheckedSuffix     = " failed because Cassandra could not read system_auth"
)

var (
	loginName = regexp.MustCompile(`^LOGIN FAILURE; Provided username (.+) and/or password`)
	// missingPermission matches the reason that Cassandra appends to a statement.
	missingPermission = regexp.MustCompile(` has no ([A-Z_]+) permission on <([\w. ]+)> or any of its parents$`)

	verbs       = strings.Fields("SELECT INSERT UPDATE DELETE TRUNCATE CREATE ALTER DROP GRANT REVOKE LIST ADD")
	roleOptions = strings.Fields("WITH AND = TRUE FALSE LOGIN SUPERUSER NOSUPERUSER HASHED PASSWORD OPTIONS ACCESS TO FROM ALL " +
		"DATACENTERS CIDRS")
)

// backlog holds the security events that the controllers do not have yet.
type backlog struct {
	Pending map[agentv1.SecurityEventKind][]*agentv1.SecurityEvent `json:"pending"`
	// Roles have logged in or were created here. A failed login shows no other name, because it may be a misplaced password.
	Roles []string `json:"roles"`

	// noted holds the time of the latest login that each role has added to Pending.
	noted map[string]time.Time
}

func (b *backlog) add(e entry) {
	switch e.kind {
	case "LOGIN_SUCCESS":
		b.rememberRole(e.role)
		b.noteLogin(e)
	case "LOGIN_ERROR":
		e.role = ""
		if strings.HasPrefix(e.operation, uncheckedLogin) {
			// Controllers of every release take a client's address for the source of a wrong password.
			b.count(failedLogin, entry{time: e.time}, "login"+uncheckedSuffix)
			return
		}
		if m := loginName.FindStringSubmatch(e.operation); m != nil && (m[1] == "cassandra" || slices.Contains(b.Roles, m[1])) {
			e.role = m[1]
		}
		b.count(failedLogin, e, "")
	case "UNAUTHORIZED_ATTEMPT":
		b.count(denial, e, describeDenial(e.operation))
	case "CREATE_ROLE", "ALTER_ROLE":
		role, statement := describeRole(tokenize(e.operation))
		b.rememberRole(role)
		b.count(roleChange, e, statement)
	case "DROP_ROLE", "GRANT", "REVOKE", "CREATE_IDENTITY", "DROP_IDENTITY": // their grammar has only names
		b.count(roleChange, e, strings.NewReplacer(" . ", ".", " ,", ",", " ;", "").Replace(strings.Join(tokenize(e.operation), " ")))
	}
}

// loginPrecision keeps a role that logs in all the time from causing a report at each poll.
const loginPrecision = 4 * time.Minute

// noteLogin keeps only the latest login of each role.
func (b *backlog) noteLogin(e entry) {
	if e.time.Sub(b.noted[e.role]) < loginPrecision {
		return
	}
	if b.noted == nil || len(b.noted) >= maxRoles {
		b.noted = map[string]time.Time{}
	}
	b.noted[e.role] = e.time

	others := slices.DeleteFunc(b.Pending[login], func(x *agentv1.SecurityEvent) bool { return x.Role == e.role })
	b.setPending(login, append(others[max(len(others)+1-maxRoles, 0):], &agentv1.SecurityEvent{Role: e.role, FirstTime: timestamppb.New(e.time)}))
}

func (b *backlog) setPending(kind agentv1.SecurityEventKind, events []*agentv1.SecurityEvent) {
	if b.Pending == nil {
		b.Pending = map[agentv1.SecurityEventKind][]*agentv1.SecurityEvent{}
	}
	b.Pending[kind] = events
}

func (b *backlog) rememberRole(role string) {
	if role = clip.Bytes(role, maxRole); !slices.Contains(b.Roles, role) {
		b.Roles = append(b.Roles[max(len(b.Roles)+1-maxRoles, 0):], strings.Clone(role))
	}
}

func (b *backlog) count(kind agentv1.SecurityEventKind, e entry, action string) {
	event := &agentv1.SecurityEvent{Role: e.role, Client: e.client, Action: clip.Ellipsis(action, maxText), Count: 1,
		FirstTime: timestamppb.New(e.time)}
	isEqual := func(x *agentv1.SecurityEvent) bool {
		return x.Role == event.Role && x.Client == event.Client && x.Action == event.Action
	}
	pending := b.Pending[kind]
	candidates := pending
	if kind == roleChange { // their order matters
		candidates = pending[max(len(pending)-1, 0):]
	}
	if len(pending) >= maxPending[kind] && !slices.ContainsFunc(candidates, isEqual) {
		event.Role, event.Client, event.Action = "", "", ""
	}
	if i := slices.IndexFunc(candidates, isEqual); i >= 0 {
		candidates[i].Count++
		return
	}
	b.setPending(kind, append(pending, event))
}

// describeDenial names the missing permission, or else the statement's verb.
func describeDenial(operation string) string {
	if m := missingPermission.FindStringSubmatch(operation); m != nil {
		return m[1] + " on " + m[2]
	}

	request := "a request"
	if tokens := tokenize(operation); len(tokens) > 0 && slices.Contains(verbs, strings.ToUpper(tokens[0])) {
		request = strings.ToUpper(tokens[0]) + " statement"
	}
	if strings.Contains(operation, uncheckedPermission) { // a statement can quote this text, so the event stays a denial
		return request + uncheckedSuffix
	}
	return request
}

// describeRole keeps only known keywords after the role's name. Cassandra does not mask a password that has an apostrophe.
func describeRole(tokens []string) (role, statement string) {
	name := 2
	for name < len(tokens) && slices.Contains([]string{"IF", "NOT", "EXISTS"}, strings.ToUpper(tokens[name])) {
		name++
	}
	if name >= len(tokens) {
		return "", "CREATE or ALTER ROLE"
	}
	words := slices.Clone(tokens[:name+1])
	for _, token := range tokens[name+1:] {
		if slices.Contains(roleOptions, strings.ToUpper(token)) {
			words = append(words, token)
		} else if token != ";" && words[len(words)-1] != "?" {
			words = append(words, "?")
		}
	}
	return nameOf(tokens[name]), strings.Join(words, " ")
}
