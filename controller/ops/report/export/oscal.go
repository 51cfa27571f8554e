package export

import (
	"cmp"
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
)

const oscalVersion = "1.2.3"

// WriteOSCAL writes assessment results with one result for each profile. OSCAL requires a plan, which the back matter
// holds. A finding is either satisfied or not, so a control whose result is unknown gets only an observation.
func WriteOSCAL(w io.Writer, tenant string, now time.Time, a compliance.Assessment) error {
	metadata := func(title string) object {
		return object{"title": markup(title + " of tenant " + tenant), "last-modified": timestamp(now), "version": timestamp(now),
			"oscal-version": oscalVersion, "remarks": markup(compliance.Disclaimer)}
	}
	var results []object
	for _, p := range a.Profiles {
		results = append(results, profileResult(a, p))
	}
	if len(results) == 0 {
		results = []object{{"uuid": uuid.New(), "title": "Not assessed", "description": "The tenant has not been assessed yet.",
			"start": timestamp(now), "reviewed-controls": reviewed()}}
	}
	system := object{"uuid": uuid.New(), "title": markup("Tenant " + tenant),
		"description": "CSM has no system security plan. Replace this reference with yours."}
	plan, err := json.Marshal(object{"assessment-plan": object{"uuid": uuid.New(), "metadata": metadata("Assessment plan"),
		"import-ssp": link(system), "reviewed-controls": reviewed(a.Profiles...), "back-matter": object{"resources": []object{system}}}})
	if err != nil {
		return err
	}
	attached := object{"uuid": uuid.New(), "title": "Assessment plan",
		"base64": object{"filename": "assessment-plan.json", "media-type": "application/oscal+json", "value": plan}}
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	return out.Encode(object{"assessment-results": object{"uuid": uuid.New(), "metadata": metadata("Assessment results"),
		"import-ap": link(attached), "results": results, "back-matter": object{"resources": []object{attached}}}})
}

func link(resource object) object { return object{"href": "#" + resource["uuid"].(uuid.UUID).String()} }

func reviewed(profiles ...compliance.ProfileResult) object {
	var controls []object
	for _, p := range profiles {
		for _, c := range p.Controls {
			controls = append(controls, object{"control-id": controlID(p.ID, c.ID)})
		}
	}
	if len(controls) == 0 {
		return object{"control-selections": []object{{"include-all": object{}}}}
	}
	return object{"control-selections": []object{{"include-controls": controls}}}
}

func profileResult(a compliance.Assessment, p compliance.ProfileResult) object {
	var observations, findings []object
	observe := func(title, description string) object {
		o := object{"uuid": uuid.New(), "title": markup(title), "description": markup(description), "methods": []string{"TEST"},
			"collected": timestamp(a.Time)}
		observations = append(observations, o)
		return o
	}
	byRule := map[string]object{}
	for _, r := range sections.RulesOf(a, p) {
		byRule[r.ID] = observe(r.ID, r.Title+": "+sections.Verdict(r))
		var evidence []object
		for _, e := range r.Evidence {
			evidence = append(evidence, object{"description": markup(e.Label + ": " + string(e.Result) + "; " + e.Detail),
				"remarks": markup("Observed (UTC): " + sections.Observation(e))})
		}
		setList(byRule[r.ID], "relevant-evidence", evidence)
	}
	for _, c := range p.Controls {
		if c.Result == compliance.Unknown {
			observe("Control "+c.ID+" is unknown", c.Title+". CSM lacks the facts to assess this control: "+cmp.Or(c.Reason, c.Manual))
			continue
		}
		state := map[compliance.Result]string{compliance.Met: "satisfied", compliance.NotMet: "not-satisfied"}[c.Result]
		finding := object{"uuid": uuid.New(), "title": markup("Control " + c.ID), "description": markup(c.Title),
			"target": object{"type": "statement-id", "target-id": controlID(p.ID, c.ID) + "_smt", "status": object{"state": state}}}
		var related []object
		for _, id := range c.Rules {
			if o := byRule[id]; o != nil {
				related = append(related, object{"observation-uuid": o["uuid"]})
			}
		}
		if c.Attestation != nil {
			o := observe("Attestation of control "+c.ID, sections.Attested(*c.Attestation))
			o["methods"], o["collected"] = []string{"EXAMINE"}, timestamp(c.Attestation.AttestTime)
			related = append(related, object{"observation-uuid": o["uuid"]})
		}
		setList(finding, "related-observations", related)
		findings = append(findings, finding)
	}
	result := object{"uuid": uuid.New(), "title": markup("Profile " + p.Title), "start": timestamp(a.Time),
		"description": markup("Automated assessment by CSM. " + p.Note), "reviewed-controls": reviewed(p)}
	setList(result, "observations", observations)
	setList(result, "findings", findings)
	return result
}

// setList leaves an empty list out, as OSCAL requires.
func setList(o object, name string, list []object) {
	if len(list) > 0 {
		o[name] = list
	}
}

var (
	notInToken = regexp.MustCompile(`[^\p{L}\p{N}.\-_]+`)
	markdown   = regexp.MustCompile("[\\\\`*_{}\\[\\]<>#~^|!&]")
)

// controlID returns a token, which cannot begin with a digit. NIST's controls keep the IDs of NIST's own catalogue.
func controlID(profile, control string) string {
	id := strings.Trim(notInToken.ReplaceAllString(strings.ToLower(control), "."), ".")
	switch {
	case profile == "nist-800-53":
		return id
	case profile[0] >= '0' && profile[0] <= '9':
		profile = "_" + profile
	}
	return profile + "_" + id
}

// markup returns text as one line of Markdown that shows the same text.
func markup(text string) string {
	return markdown.ReplaceAllString(strings.Join(strings.Fields(text), " "), `\$0`)
}
