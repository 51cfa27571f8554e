package contract_test

import (
	"slices"
	"strings"
	"testing"
)

// commonWords may be used by any command, with this meaning. Their synonyms may be used by none.
var commonWords = []struct{ word, meaning, synonyms string }{
	{"create", "make a resource", "new make register place"},
	{"get", "show one resource", "show describe view info"},
	{"list", "show many", "ls"},
	{"update", "change a part", "edit modify change configure"},
	{"set", "create, or replace as a whole", "save put"},
	{"delete", "end a resource", "forget destroy drop rm"},
	{"revoke", "end a credential or a right", "invalidate"},
	{"renew", "issue again", "extend"},
	{"export", "write in a format for other programs", "dump"},
	{"import", "take over from another program", "load"},
	{"inspect", "explain a file", "decode"},
	{"verify", "check signatures or stored data", "validate"},
	{"test", "try without effect", "try"},
	{"plan", "show what a process would do", ""},
	{"start", "begin a process", "begin launch"},
	{"run", "do the work now", "execute exec"},
	{"status", "show the present state", "state progress"},
	{"explain", "show the reasons", ""},
	{"pause", "hold a process", "halt"},
	{"resume", "continue", "continue unpause"},
	{"abort", "end a process where it is", "kill terminate"},
	{"rollback", "undo a process", "back undo revert"},
	{"approve", "agree to a request", "confirm"},
	{"deny", "refuse a request", "reject decline"},
	{"cluster", "a Cassandra cluster", "ring"},
	{"backup", "a copy of the state", "snapshot"},
	{"--ttl", "a lifetime", "--validity --lifetime --expire-after --duration"},
	{"--until", "an end, as a time or from now", "--expires --deadline"},
	{"--file", "the file to read", "--in --input --path"},
	{"--out", "the file to write", "--out-file --output-file"},
	{"--out-dir", "the folder to write to", "--output-dir"},
	{"--dir", "the folder to work in", "--folder --directory"},
	{"--user", "a user's name", "--username"},
	{"--watch", "keep showing changes", ""},
}

// ownWords lists the other words, by the command that they follow. add and remove are for members of something, and a
// plural lists parts. --for is how long an activity runs.
var ownWords = map[string]string{
	"csm": `access account acme api app approval audit bundle ca certificate check compliance context db doctor
		events examine gateway help inventory job key login logout manual migration node notify pipeline protection report
		rollout rotation system tenant user version whoami why`,
	"csm access":               "can-i grant report role trust-rule",
	"csm access role":          "permissions",
	"csm access trust-rule":    "login",
	"csm account":              "mfa password",
	"csm account mfa":          "add recovery-codes remove",
	"csm acme":                 "account key",
	"csm app":                  "clients holder refresh",
	"csm app holder":           "dismiss",
	"csm approval":             "cancel fetch require rules waive",
	"csm audit":                "actions checkpoint custody keys prove retention search",
	"csm audit retention":      "abandon hold segments",
	"csm backup":               "restore review settings",
	"csm bundle":               "download link",
	"csm ca":                   "answer ceremony chain create-issuer crl cross-remove cross-sign csr install orders rekey retire set-signer sign",
	"csm ca orders":            "--retry",
	"csm ca set-signer":        "--allow-name --dns-only --signer --subject",
	"csm ca ceremony":          "sign witness",
	"csm certificate":          "issue issue-batch issue-offline keys policy search take-key template",
	"csm certificate policy":   "diff",
	"csm certificate template": "diff",
	"csm cluster": `add-agent adopt freeze health join-command join-tokens keep-names onboard pod-rule readiness reissue release
		loader-credential revoke-token secure set-cql-ca trust unfreeze`,
	"csm cluster add-agent":  "--image --new",
	"csm cluster set-cql-ca": "--announce --break-bundles --own",
	"csm cluster trust":      "add-anchor remove-anchor",
	"csm compliance":         "assess attest finding profile settings",
	"csm compliance finding": "accept assign close remediate remediations reopen",
	"csm context":            "use",
	"csm db":                 "accept access apply change-passwords check connect disconnect grant observe review roles shell who",
	"csm db access":          "request",
	"csm db observe":         "--for",
	"csm db review":          "close keep",
	"csm events":             "--follow",
	"csm inventory":          "expiries forecast scan",
	"csm inventory forecast": "accuracy anomalies capacity renewals",
	"csm inventory scan":     "allow disallow endpoints prune ranges",
	"csm job":                "retry watch",
	"csm key":                "combine custodians hsm kek locations recovery rotate shred split vault",
	"csm key custodians":     "replace",
	"csm key hsm":            "activate bench keys operations profile",
	"csm key hsm bench":      "--for",
	"csm key hsm profile":    "check",
	"csm key kek":            "rotate",
	"csm key recovery":       "check download replace",
	"csm key vault":          "rewrap",
	"csm node":               "cycle-links freeze join-request moves push rejoin remove replace set-names suspend unfreeze",
	"csm node push":          "add install-agent remove settings setup teardown",
	"csm notify":             "alerts replay resolve rule settings silence skip",
	"csm notify rule":        "add remove",
	"csm protection":         "accept dismiss keep lower prove repair",
	"csm report":             "download files preview schedule sources",
	"csm rotation plan":      "--key-lost",
	"csm rotation start":     "--key-lost",
	"csm rotation":           "retire set-aside",
	"csm system": `confirm-clock controllers drill finalize-upgrade freeze grace join-command ledger plan-upgrade remove
		service-level unfreeze unseal`,
	"csm system drill":              "report schedule",
	"csm system drill run":          "--for rotation",
	"csm system ledger":             "migrate schema",
	"csm tenant":                    "bind freeze residency set-quota suspend unbind unfreeze",
	"csm user":                      "apikey directory disable enable group link logout password reset-mfa session unlock",
	"csm user group":                "add remove",
	"csm user session":              "keys rotate-key",
	"csm-agent":                     "config doctor ensure help helper hold join manual mode once probe release seal-image service version",
	"csm-agent config":              "check",
	"csm-agent helper":              "relaunch",
	"csm-agent service":             "install stop uninstall",
	"csm-controller":                "admin bootstrap config dev help init join manual offline ready recover reset-identity unseal version",
	"csm-controller admin":          "add",
	"csm-controller backup":         "restore restore-archive",
	"csm-controller backup restore": "--new-system-key --undo-ended-access",
	"csm-controller config":         "check",
	"csm-controller dev":            "--all-interfaces",
	"csm-controller offline":        "issue",
}

// otherFlags may be used by any command.
const otherFlags = `
	abandon-missing action actor admin admin-out agent-config alert algorithm alias all allow allow-client allow-node-names allow-own
	allow-unrevocable allow-weak allow-withheld alternative anchors any-source api api-key-file app approval-ttl approvers archive-after
	as ask at audience automatic backup bake bearer-file before-start bind blackout budget build bundle by-rack ca ca-file
	add advertise internode join-peers manifest name no-wait seal seal-secret share-on-stdin
	ca-pin canary cassandra cassandra-name cert certificate chain challenge chart checkpoint claim client-cert-file
	client-key-file cluster code columns config config-map consistent context controller controllers cql-password-file cql-port
	cql-user cqlsh cqlshrc critical crl cross csr csr-out csv data data-dir datacenter days deep delay delta description disallow
	discard display-name dns domain dry-run due each email emergency end enforce entry event every everywhere evidence except
	exclude exec expires-within expiry-thresholds explain fail-on fail-on-expiry fail-on-findings fail-on-unknown failure-budget fatal-only
	filter fingerprint first first-nodes for-tenant force format found from gateway github-audience goal grant group group-by
	hand-over helo host host-key http-port id id-token-file identity inhibit-any-policy inhibit-mapping insecure instance internode-port ip
	ip-addresses issuer issuer-ca jmx jmx-app jmx-port jump jwks keep keep-audit keep-certificates keep-key keep-roles key key-file key-format key-out
	key-password-file key-protection key-uri keys keyspace kind known-hosts label leaked level levels limit link log-format log-level management-port markdown max-cas
	max-certificates-per-day max-clusters max-connections max-nodes max-rate max-requests-per-second max-unavailable
	metadata-port method metrics mode month namespace need network new-key new-password new-superuser no-color no-descriptions
	no-password no-peers no-way-back node oauth-client-id oauth-scope oauth-url objective ocsp of off older-than once only-this-account open operator
	order-by orphan output overlap owner parent password-file password-stdin passwords path-length pem pending permission permit pin
	pki-url plaintext plan pod-prefix policy port ports probe-timeout profile protected protection public-key purpose quiet quiet-period
	raise-after rate reason recipient recovery-out recovery-share region regions rehearsal rejoin release remove renewed-by
	renews repeat-after replace replicas report request require-policy resolve-after resolver resource rest restart result
	retire retry-login revocation revoke role rolled-back rollout root rule run-as runs same-person scope script second-key
	secret secret-file security self-renewal send serve server server-key service service-account service-account-dir severity share
	signatures show since skip source start state state-dir status stay stolen store store-as stores strict subject sum superuser system
	table template temporary tenant timeout title tls-port to token token-file trust trust-file trust-rule try-default-password
	type upload-dir uri url usage uses vault-key verbose verify verify-endpoints version wait warning web-url why width wildcards whole-racks window windows
	wait-agents wait-ready withdraw witness work-dir workers yes`

// judgeWord returns why a command or flag must not follow parent, or "".
func judgeWord(parent, word string) string {
	in := func(list, word string) bool { return slices.Contains(strings.Fields(list), word) }
	for _, w := range commonWords {
		if w.word == word {
			return ""
		}
		if in(w.synonyms, word) {
			return "use " + w.word + " (" + w.meaning + ")"
		}
	}
	if flag, ok := strings.CutPrefix(word, "--"); ok && in(otherFlags, flag) || in(ownWords[parent], word) {
		return ""
	}
	return "use a word of words_test.go, or add this one if none has its meaning"
}

func TestASynonymIsRefused(t *testing.T) {
	for word, want := range map[string]string{"show": "use get", "--validity": "use --ttl", "remove": "use a word", "--for": "use a word"} {
		if got := judgeWord("csm gateway", word); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}
