package systemapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/placement"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/region"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Region is what the controllers of a region can do together, as the responding controller sees it.
type Region struct {
	Name  string `json:"name"`
	State string `json:"state" enum:"issuing,writing,read-only,unreachable" doc:"issuing: it signs certificates; writing: it takes writes, and reaches no key of an issuing CA; read-only: it reaches no leader that can write; unreachable: the responding controller reaches none of its controllers, which may still work"`
	// Since survives restarts and changes of leader, because the controllers exchange it.
	Since       time.Time          `json:"stateTime" doc:"when it entered this state"`
	Controllers int                `json:"controllers"`
	Answering   int                `json:"answering" doc:"controllers that answer"`
	Voters      int                `json:"voters"`
	Agents      int                `json:"agents" doc:"agents that are connected to its controllers"`
	Leader      string             `json:"leader,omitempty" doc:"the leader, if it is one of its controllers"`
	LeaderRTTMs float64            `json:"leaderRttMs" doc:"shortest round trip of its controllers to the leader; negative when unknown"`
	Conditions  []health.Condition `json:"conditions" doc:"what it cannot do although other regions can"`
}

// regions summarises the controllers by region.
func (d Deps) regions(ctx context.Context, members []consensus.MemberStatus) ([]Region, error) {
	agents, err := d.Fleet.AgentsByController(ctx)
	if err != nil {
		return nil, err
	}
	out := []Region{}
	for _, r := range d.Members.Regions() {
		v := Region{Name: resource.Region(r.Name), State: string(r.Ability), Since: r.Since.UTC(),
			Controllers: r.Controllers, Answering: r.Answering, LeaderRTTMs: -1}
		if r.Leader != "" {
			v.Leader = resource.Controller(r.Leader)
		}
		if r.LeaderRTT >= 0 {
			v.LeaderRTTMs = millis(r.LeaderRTT)
		}
		for _, m := range members {
			if m.Region == r.Name {
				v.Agents += agents[m.Name]
				if m.Voter {
					v.Voters++
				}
			}
		}
		out = append(out, v)
	}
	addRegionConditions(out)
	return out, nil
}

var (
	regionUnreachable = health.Define(health.Kind{Type: "region-unreachable", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "No controller of a region answers. Only the list of regions shows it; alerts name each controller."})
	regionReadOnly = health.Define(health.Kind{Type: "region-read-only", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers, Doc: "The controllers of a region reach no leader."})
	regionWriting = health.Define(health.Kind{Type: "region-writing", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "A region reaches no key of an issuing CA."})
	votersCritical = health.Define(health.Kind{Type: "voters-critical", Scope: health.System, Severity: health.Info,
		Worst: health.Warning, Check: health.CheckControllers,
		Doc: "The loss of one region would stop writes. It is a warning with three regions or more."})
)

// addRegionConditions adds a condition to each region that can do less than another one.
func addRegionConditions(all []Region) {
	best := region.None
	for _, r := range all {
		if a := region.Ability(r.State); best.Less(a) {
			best = a
		}
	}
	for k := range all {
		r := &all[k]
		r.Conditions = []health.Condition{}
		if a := region.Ability(r.State); a.Less(best) {
			var c health.Condition
			name := resource.Last(r.Name)
			switch a {
			case region.None:
				c = regionUnreachable.On(r.Name, "this controller reaches no controller of region %s", name).
					Do("start csm-controller there, or repair the network on port 9642")
			case region.Read:
				c = regionReadOnly.On(r.Name, "region %s takes no writes: its controllers reach no leader", name).
					Do("repair the network on port 9642 between " + name + " and the other regions")
			case region.Write:
				c = regionWriting.On(r.Name, "region %s cannot sign certificates: it reaches no key of an issuing CA", name).
					Fix("{} shows the HSMs, `csm key kek list` the sealed controllers", "csm key hsm list")
			}
			r.Conditions = append(r.Conditions, c.From(r.Since))
		}
	}
}

// regionConditions report impaired regions, and voters placed so that the loss of one region would stop writes. They
// leave out unreachable regions, whose controllers have their own conditions.
func regionConditions(all []Region, members []consensus.MemberStatus) (out []health.Condition) {
	for _, r := range all {
		if r.State != string(region.None) {
			out = append(out, r.Conditions...)
		}
	}
	var voters []placement.Controller
	voterRegions := map[string]bool{}
	for _, m := range members {
		if m.Voter {
			voters = append(voters, placement.Controller{ID: m.ID, Region: m.Region, Lost: !m.Reachable})
		}
		if m.Voter || m.State == "non-voter" {
			voterRegions[m.Region] = true
		}
	}
	critical := placement.Survives(voters)
	if len(all) < 2 || len(critical) == 0 {
		return out
	}
	if 2*answering(voters) <= len(voters) { // this controller may be the one that is cut off
		return out
	}

	c := votersCritical.On("system", "the loss of region %s would stop writes: too many of the %d voters are there",
		strings.Join(critical, " or "), len(voters)).Fix("add a controller in a third region: {}", "csm system join-command")
	if n := answering(voters); n < len(voters) {
		c.Message = fmt.Sprintf("the loss of region %s would stop writes: only %d of the %d voters answer",
			strings.Join(critical, " or "), n, len(voters))
	}
	if len(voterRegions) > 2 {
		c = c.As(health.Warning).Do("restart the unreachable controllers; votes move automatically once controllers of " +
			"three regions have been healthy for a while")
	}
	return append(out, c)
}

func answering(voters []placement.Controller) (n int) {
	for _, v := range voters {
		if !v.Lost {
			n++
		}
	}
	return n
}

func (s *api) regionRoutes() {
	list := func(ctx context.Context) ([]Region, error) {
		st, err := s.Members.Status(ctx)
		if err != nil {
			return nil, err
		}
		return s.regions(ctx, st.Members)
	}
	tags := []string{"controllers"}
	rest.Handle(s.API, huma.Operation{OperationID: "listRegions", Method: http.MethodGet, Path: "/v1/system/regions",
		Tags: tags, Summary: "List regions of controllers: what each can do now, and since when"}, "region:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Region], error) {
			if err := rest.PlainList(in.List, "regions"); err != nil {
				return nil, err
			}
			all, err := list(ctx)
			if err != nil {
				return nil, err
			}
			name := func(r Region) string { return r.Name }
			return rest.Paged(ctx, s.API, in.List, func(r Region) Region { return r },
				func(token string) ([]Region, string, error) {
					page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
					return page, next, nil
				})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getRegion", Method: http.MethodGet, Path: "/v1/system/regions/{region}",
		Tags: tags, Summary: "Get a region of controllers"}, "region:get",
		func(ctx context.Context, in *struct {
			Region string `path:"region" maxLength:"63"`
			rest.Read
		}) (*rest.One[Region], error) {
			all, err := list(ctx)
			if err != nil {
				return nil, err
			}
			k := slices.IndexFunc(all, func(r Region) bool { return r.Name == resource.Region(in.Region) })
			if k < 0 {
				return nil, fault.New(fault.NotFound, "no-region", "no controller is in region %.80q",
					in.Region).Do("`csm status` lists the regions")
			}
			return &rest.One[Region]{Body: all[k]}, nil
		})
}
