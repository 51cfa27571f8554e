package cause

import "strings"

// onScreen has, for a command of the catalogue, the words for the same step on the cluster's screen.
var onScreen = map[string]string{
	"csm migration abort --reason ...":                          "“Pause” and “Abort”",
	"csm migration pause --reason ...":                          "“Pause”",
	"csm migration resume --reason ...":                         "“Resume”",
	"csm migration resume --allow-client all --reason ...":      "“Allow clients” with the address all",
	"csm migration resume --allow-client {except} --reason ...": "“Allow clients”",
	"csm migration resume --quiet-period ... --reason ...":      "“Shorten the watch”",
	"csm migration rollback --reason ...":                       "“Go back”",
	"csm migration plan":                                        "“Migrate or restart”",
	"csm migration plan --goal restart":                         "“Migrate or restart”",
	"csm migration status":                                      "this page",

	"csm rollout abort --reason ...":    "“Abort”",
	"csm rollout resume --reason ...":   "“Resume”",
	"csm rollout rollback --reason ...": "“Roll back”",
	"csm rollout explain":               "this page",

	"csm rotation resume --reason ...":                   "“Resume”",
	"csm rotation resume --except links --reason ...":    "tick it under “Resume”",
	"csm rotation resume --except {except} --reason ...": "tick it under “Resume”",
	"csm rotation {verb} --except {except} --reason ...": "tick it when you resume or retire",
	"csm rotation retire --dry-run":                      "its button shows the plan first",
	"csm rotation rollback":                              "“Roll back”",
	"csm rotation rollback --reason ...":                 "“Roll back”",
	"csm rotation explain":                               "this page",
	"csm rotation explain -c {cluster}":                  "this page",
	"csm rotation status":                                "this page",

	"csm cluster adopt {cluster}":                         "“Adopt”",
	"csm cluster join-command":                            "“Add nodes”",
	"csm cluster join-command {cluster}/NODE --ip {node}": "“Add nodes”",
	"csm cluster secure {cluster}":                        "“Secure”",
	"csm cluster secure":                                  "“Secure”",
	"csm db connect":                                      "“Database”",
	"csm ca create":                                       "“Create an authority”",
	"csm ca create NEW --region REGION":                   "“Create an authority”",
	"csm ca create-issuer NAME --region REGION":           "“Add an issuing CA” on the authority's page",
	"csm rotation plan --internode":                       "“Rotate the CA”, with “Only the peer CA”",
	"csm protection repair {cluster}":                     "“Repair the files”",
	"csm protection lower --help":                         "“Change the protections”",

	"csm node get":                          "a node's page",
	"csm node get {node}":                   "the node's page",
	"csm node moves {node}":                 "the node's page",
	"csm why {node}":                        "the node's page",
	"csm node list":                         "“Nodes”",
	"csm node rejoin {node}":                "“Join again” on its page",
	"csm node remove":                       "“Remove” on its page",
	"csm node remove {node} --reason ...":   "“Remove” on its page",
	"csm node renew NODE":                   "“Renew” on a node's page",
	"csm node suspend":                      "“Suspend” on its page",
	"csm node unfreeze {node} --reason ...": "“Unfreeze” on its page",
}

// forScreen rewrites a template of the catalogue.
var forScreen = func() *strings.Replacer {
	var pairs []string
	for command, words := range onScreen {
		quoted := "`" + command + "`"
		pairs = append(pairs, "run "+quoted, "choose "+words, quoted, words)
	}
	return strings.NewReplacer(pairs...)
}()

// ScreenRemedy is Remedy for a browser. It names the buttons of the cluster's screen in place of the commands that do the same.
func (c Cause) ScreenRemedy(cluster string) string {
	template := forScreen.Replace(c.remedyTemplate())
	if strings.HasPrefix(template, "“") {
		template = "choose " + template
	}
	return c.fillRemedy(template, cluster)
}
