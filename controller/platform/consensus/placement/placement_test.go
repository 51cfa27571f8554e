package placement

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// parse reads controllers as "a+ a- b!": the letter is the region; + votes, - is a stand-by, * leads, ! votes and is
// lost, ~ votes and has just gone away, x does not vote and is not fit, r is a reader that votes, R one that does not.
func parse(t testing.TB, s string) (out []Controller) {
	n := map[string]int{}
	for _, f := range strings.Fields(s) {
		region, kind := f[:1], f[1:]
		n[region]++
		c := Controller{ID: fmt.Sprint(region, n[region]), Region: region, Fit: true}
		switch kind {
		case "+":
			c.Voter = true
		case "*":
			c.Voter, c.Leader = true, true
		case "!":
			c.Voter, c.Away, c.Lost, c.Fit = true, true, true, false
		case "~":
			c.Voter, c.Away, c.Fit = true, true, false
		case "x":
			c.Fit = false
		case "r":
			c.Voter, c.Reader = true, true
		case "R":
			c.Reader = true
		case "-":
		default:
			t.Fatalf("what is %q?", f)
		}
		out = append(out, c)
	}
	return out
}

// settle makes the changes one after the other and gives them as text.
func settle(t testing.TB, all []Controller) string {
	var steps []string
	for range 30 {
		c := Next(all)
		if c == (Change{}) {
			return strings.Join(steps, " ")
		}
		for k := range all {
			switch all[k].ID {
			case c.Promote:
				all[k].Voter = true
				steps = append(steps, "+"+c.Promote)
			case c.Demote:
				all[k].Voter = false
				steps = append(steps, "-"+c.Demote)
			}
		}
		if c.HandOver != "" {
			for k := range all {
				all[k].Leader = all[k].ID == c.HandOver
			}
			steps = append(steps, "lead:"+c.HandOver)
		}
		if !majority(voting(all)) {
			t.Fatalf("no majority answers after %v", steps)
		}
	}
	t.Fatalf("it does not come to rest: %v", steps)
	return ""
}

func voting(all []Controller) []Controller {
	return slices.DeleteFunc(slices.Clone(all), func(c Controller) bool { return !c.Voter })
}

func TestVotersAreChosenByRegionAndNeverChangedWithoutNeed(t *testing.T) {
	for _, c := range []struct{ name, have, steps string }{
		{"one alone", "a*", ""},
		{"a second one votes", "a* a-", "+a2"},
		{"three in one region", "a* a+ a-", "+a3"},
		{"a fourth stands by", "a* a+ a+ a-", ""},
		{"five vote", "a* a+ a+ a- a-", "+a4 +a5"},
		{"a sixth stands by", "a* a+ a+ a+ a+ a-", ""},
		{"one that is not fit waits", "a* b+ cx", ""},

		{"a system of today: three", "a* b+ c+", ""},
		{"a system of today: two", "a* b+", ""},
		{"a system of today: four in two regions", "a* a+ b+ b+", ""},
		{"a system of today: six in three regions", "a* a+ b+ b+ c+ c+", ""},
		{"a system of today: seven in one region", "a* a+ a+ a+ a+ a+ a+", ""},
		{"a system of today: five that one region can stop", "a* a+ a+ b+ c+", "-a2 -a3"},
		{"a system of today: four that one region can stop", "a* a+ b+ c+", "-a2"},

		{"a second region does not help", "a* a+ a+ b-", ""},
		{"a third region does", "a* a+ a+ b- c-", "+b1 -a2 +c1 -a3"},
		{"the leader keeps its vote", "a+ a+ a* b- c-", "+b1 -a1 +c1 -a2"},
		{"five regions", "a* b- c- d- e-", "+b1 +c1 +d1 +e1"},

		{"a restart changes nothing", "a* b+ c~ c-", ""},
		{"a lost one is replaced in its region", "a* b+ c! c-", "+c2 -c1"},
		{"or elsewhere", "a* b+ c! a-", "+a2 -c1"},
		{"no node can replace it", "a* b+ c!", ""},
		{"it comes back and is needed for its region", "a* a+ b+ c-", "+c1 -a2"},
		{"it comes back and is not needed", "a* b+ c+ c-", ""},
		{"two of five are lost", "a* b+ c+ b! c!", "-b2 -c2"},
		{"without a majority nothing can be done", "a* b! c! a- a-", ""},

		{"a reader never votes", "a* b+ c+ cR bR", ""},
		{"one that became a reader is replaced first", "a* b+ cr c-", "+c2 -c1"},
		{"a reader that leads hands over", "a+ b+ c-", "+c1"},
		{"readers alone go on", "ar", ""},
	} {
		if got := settle(t, parse(t, c.have)); got != c.steps {
			t.Errorf("%s: %s: %q, want %q", c.name, c.have, got, c.steps)
		}
	}
	all := parse(t, "ar b+ c+ a-")
	all[0].Leader = true
	if got := settle(t, all); got != "+a2 lead:a2 -a1" {
		t.Errorf("a reader leads: %q", got)
	}
}

func TestTheRegionsWhoseLossStopsWritesAreNamed(t *testing.T) {
	for have, want := range map[string]string{"a* b+ c+": "[]", "a* a+ b+": "[a]", "a* b+": "[a b]", "a*": "[a]",
		"a* a+ b+ b+ c+": "[]", "a* b+ c!": "[a b]"} {
		if got := fmt.Sprint(Survives(parse(t, have))); got != want {
			t.Errorf("%s: %s, want %s", have, got, want)
		}
	}
}

// For random systems of up to nine controllers in up to five regions, placement converges on a set that survives the
// loss of a region, if one exists.
func TestWhereverAVoterSetCanSurviveTheLossOfARegionOneIsReached(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	kinds := []string{"+", "+", "+", "-", "-", "!", "~", "x", "r", "R"}
	for range 5000 {
		regions, n := 1+random.IntN(5), 1+random.IntN(9)
		words := []string{"a*"}
		for range n - 1 {
			words = append(words, string(rune('a'+random.IntN(regions)))+kinds[random.IntN(len(kinds))])
		}
		have := strings.Join(words, " ")
		all := parse(t, have)
		if !majority(voting(all)) {
			continue
		}
		settle(t, all)
		voters := voting(all)
		if slices.ContainsFunc(voters, func(c Controller) bool { return c.Away }) {
			continue // all reachable voters may be needed until the others return
		}
		if len(Survives(voters)) > 0 && possible(all) || slices.ContainsFunc(voters, func(c Controller) bool { return c.Reader }) {
			t.Fatalf("%s came to rest with %+v", have, voters)
		}
	}
}

// possible tries every set of three and of five.
func possible(all []Controller) bool {
	for mask := range 1 << len(all) {
		if n := bits.OnesCount(uint(mask)); n != 3 && n != 5 {
			continue
		}
		var set []Controller
		ok := true
		for k, c := range all {
			if mask>>k&1 == 1 {
				set = append(set, c)
				ok = ok && !c.Reader && (c.Fit || c.Voter)
			}
		}
		if ok && len(Survives(set)) == 0 {
			return true
		}
	}
	return false
}
