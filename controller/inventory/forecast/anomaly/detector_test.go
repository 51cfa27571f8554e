package anomaly

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func alarms(d *Detector, n int, value func(i int) float64) (at []int) {
	for i := range n {
		score := d.Score(value(i))
		if !(score >= 0 && score <= 1) {
			return []int{-1}
		}
		if score >= Threshold {
			at = append(at, i)
		}
	}
	return at
}

func TestWhichSamplesRaiseAlarms(t *testing.T) {
	const week = 7 * day
	random := rand.New(rand.NewPCG(1, 2))
	daily := func(i int) float64 { return 200 + 150*math.Sin(2*math.Pi*float64(i)/day) + random.Float64()*10 }
	zero := func(int) float64 { return 0 }
	for name, c := range map[string]struct {
		base   func(int) float64
		except map[int]float64
		want   []int
	}{
		"a week of zeros":               {zero, nil, nil},
		"a few events after zeros":      {zero, map[int]float64{week: 3}, nil},
		"a burst after zeros":           {zero, map[int]float64{week: 40}, []int{week}},
		"one incident":                  {zero, map[int]float64{week: 40, week + 1: 55, week + 9: 30}, []int{week}},
		"a decoy before a larger burst": {zero, map[int]float64{week: 15, week + 9: 500}, []int{week, week + 9}},
		"a burst during the warm-up":    {zero, map[int]float64{10: 40}, nil},
		"values that are no numbers":    {zero, map[int]float64{week: math.NaN(), week + 1: math.Inf(1)}, nil},
		"the largest number":            {zero, map[int]float64{week: math.MaxFloat64}, []int{week}},
		"a daily rhythm":                {daily, nil, nil},
		"the daily peak at night":       {daily, map[int]float64{week + 216: 340}, []int{week + 216}},
	} {
		got := alarms(New(10), week+day, func(i int) float64 {
			if v, ok := c.except[i]; ok {
				return v
			}
			return c.base(i)
		})
		// The second half of the first day is new to the detector.
		got = slices.DeleteFunc(got, func(i int) bool { return i >= WarmUp && i < day })
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: alarms at %v, want %v", name, got, c.want)
		}
	}
}

func TestAnOldIncidentIsForgottenAndMemoryIsConstant(t *testing.T) {
	d := New(10)
	bursts := map[int]float64{day: 1000, 2*History + day: 50}
	if got := alarms(d, 3*History, func(i int) float64 { return bursts[i] }); !slices.Equal(got, []int{day, 2*History + day}) {
		t.Errorf("alarms at %v", got)
	}
	if n := testing.AllocsPerRun(100, func() { d.Score(1) }); n != 0 {
		t.Errorf("Score allocates %v times", n)
	}
}
