package forecast

import (
	"math"
	"time"
)

const (
	// minTrendDays is how many daily values a trend needs.
	minTrendDays = 4
	// trendHorizon is how many days a trend looks ahead.
	trendHorizon = 365
)

// trend is a random walk with drift, fitted to daily values. Unlike a regression line, it does not assume that a disk
// returns to a line after a jump, so its intervals stay honest for values that accumulate.
type trend struct {
	// drift and deviation describe the change in one day. span is the number of days that they were fitted to.
	last, drift, deviation, span float64
	quantile                     float64
}

// studentT holds the 95th percentile of Student's t distribution for 2 to 10 degrees of freedom.
var studentT = []float64{2.920, 2.353, 2.132, 2.015, 1.943, 1.895, 1.860, 1.833, 1.812}

// fitTrend fits at most one value for each day, oldest first. Days may be missing. It is false if there are too few.
func fitTrend(days []sample) (trend, bool) {
	if len(days) < minTrendDays {
		return trend{}, false
	}
	first, last, freedom := days[0], days[len(days)-1], len(days)-2
	t := trend{last: last.value, span: last.start.Sub(first.start).Hours() / 24, quantile: studentT[min(freedom-2, len(studentT)-1)]}
	t.drift = (last.value - first.value) / t.span
	for i, d := range days[1:] {
		elapsed := d.start.Sub(days[i].start).Hours() / 24
		residual := d.value - days[i].value - t.drift*elapsed
		t.deviation += residual * residual / elapsed
	}
	t.deviation = math.Sqrt(t.deviation / float64(freedom))
	return t, true
}

// at returns the value that is expected after some days, with its 90 % prediction interval.
func (t trend) at(days float64) (low, expected, high float64) {
	expected = t.last + t.drift*days
	margin := t.quantile * t.deviation * math.Sqrt(days*(1+days/t.span))
	return max(0, expected-margin), max(0, expected), max(0, expected+margin)
}

// reaches returns when the upper bound, the expected value and the lower bound reach a limit. A time is zero if it is
// beyond trendHorizon.
func (t trend) reaches(limit float64, now time.Time) (earliest, expected, latest time.Time) {
	for d := trendHorizon; d >= 0; d-- {
		low, middle, high := t.at(float64(d))
		at := now.Add(time.Duration(d) * day)
		if high >= limit {
			earliest = at
		}
		if middle >= limit {
			expected = at
		}
		if low >= limit {
			latest = at
		}
	}
	return earliest, expected, latest
}

// dailyPeaks returns the largest value of each UTC day.
func dailyPeaks(samples []sample) (days []sample) {
	for _, s := range samples {
		if start := s.start.Truncate(day); len(days) == 0 || !start.Equal(days[len(days)-1].start) {
			days = append(days, sample{start: start})
		}
		days[len(days)-1].value = max(days[len(days)-1].value, s.value)
	}
	return days
}
