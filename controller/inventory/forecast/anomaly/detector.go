// Package anomaly scores the values of a series as they arrive, in constant memory and without training.
//
// A value is unusual if one of two tests says so:
//
//   - Shape: the last 1, 12 or 48 values are much further from their nearest earlier match than any recent stretch
//     was. That distance is the left matrix profile. The search ends early, as in DAMP (Lu et al., "Matrix Profile
//     XXIV", KDD 2022).
//   - Level: the value, or the mean of the last 24, has left the range that it had in the history.
//
// Lengths count samples, not time. The caller skips a gap, and does not fill it with zeros.
package anomaly

import "math"

const (
	// Threshold is the score from which a value is unusual.
	Threshold = 0.5
	// History is how many samples a Detector remembers: 14 days at one sample in five minutes.
	History = 14 * day
	// WarmUp is how many samples a Detector reads before it scores.
	WarmUp = day / 2

	day = 288
)

// These constants and the lengths in New were chosen on 20 series of the Numenta Anomaly Benchmark. See
// ../README.md before you change one.
const (
	// shapeMargin is the factor by which a distance must exceed the record.
	shapeMargin = 1.4
	// recordHalfLife lets a record fade, so that one old incident does not hide all later ones.
	recordHalfLife = 1000
	// levelMargin is how far a level must leave its range, as a share of that range.
	levelMargin = 0.1
	// quietFor is how many samples after an alarm belong to the same incident.
	quietFor = 72
)

var recordDecay = math.Pow(0.5, 1.0/recordHalfLife)

// Detector scores one series. It is not safe for concurrent use.
type Detector struct {
	minChange  float64
	values     []float64
	count      int
	shapes     []shape
	levels     []level
	quietUntil int
}

// New returns a Detector. Changes below minChange are never unusual, which keeps a rare event in a series of zeros from
// raising an alarm. Use 0 if the scale of the series is unknown.
func New(minChange float64) *Detector {
	d := &Detector{minChange: max(minChange, 1e-9), values: make([]float64, 0, History)}
	for _, length := range []int{1, 12, 48} {
		d.shapes = append(d.shapes, shape{length: length, distances: make([]float64, 0, length)})
	}
	for _, length := range []int{1, 24} {
		d.levels = append(d.levels, level{length: length, means: make([]float64, 0, length)})
	}
	return d
}

// Score adds the next value and returns its score, from 0 to 1. It skips NaN and infinity, which score 0.
func (d *Detector) Score(value float64) float64 {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return 0
	}
	d.count++
	d.values = push(d.values, min(max(value, -1e100), 1e100)) // squares must not overflow
	// A novelty of 1 is the threshold.
	var novelty, levelNovelty float64
	for i := range d.shapes {
		novelty = max(novelty, d.shapes[i].novelty(d.values, d.minChange))
	}
	for i := range d.levels {
		n := d.levels[i].novelty(d.values, d.minChange)
		if d.levels[i].length == 1 {
			levelNovelty = n
		}
		novelty = max(novelty, n)
	}
	// A value that doubles the range is a new incident. Otherwise a small anomaly could hide a large one.
	escalates := levelNovelty >= 1/levelMargin
	switch n := d.count; {
	case n <= WarmUp:
		return 0
	case novelty >= 1 && n <= d.quietUntil && !escalates:
		return 0
	case novelty >= 1:
		d.quietUntil = n + quietFor
	}
	return novelty / (1 + novelty)
}

// shape compares the newest values with all earlier stretches of the same length.
type shape struct {
	length int
	// distances count for the record only after length samples, so that an anomaly does not compete with itself.
	distances []float64
	record    float64
}

func (s *shape) novelty(values []float64, minChange float64) float64 {
	if len(s.distances) == s.length {
		s.record = max(s.record*recordDecay, s.distances[0])
	}
	// A match this close can neither raise an alarm nor become the record.
	closeEnough := s.record * math.Pow(recordDecay, float64(s.length))
	distance := nearest(values, s.length, closeEnough)
	s.distances = push(s.distances, distance)
	return distance / max(shapeMargin*s.record, minChange)
}

// nearest returns the Euclidean distance from the last length values to their nearest earlier match that does not
// overlap them, or to the first match within closeEnough.
func nearest(values []float64, length int, closeEnough float64) float64 {
	if len(values) < 2*length {
		return 0
	}
	newest, best := values[len(values)-length:], math.Inf(1)
	for start := len(values) - 2*length; start >= 0 && best > closeEnough*closeEnough; start-- {
		sum := 0.0
		for i := length - 1; i >= 0 && sum < best; i-- {
			diff := newest[i] - values[start+i]
			sum += diff * diff
		}
		if sum < best {
			best = sum
		}
	}
	return math.Sqrt(best)
}

// level compares the mean of the newest values with the range of earlier means.
type level struct {
	length int
	// means enter the range only after length samples, for the same reason as shape.distances.
	means []float64
	// days holds the range of each day, so that the range forgets with the history.
	days  [History / day]struct{ low, high float64 }
	added int
}

func (l *level) novelty(values []float64, minChange float64) float64 {
	if len(values) < l.length {
		return 0
	}
	if len(l.means) == l.length {
		l.widen(l.means[0])
	}
	mean := 0.0
	for _, v := range values[len(values)-l.length:] {
		mean += v / float64(l.length)
	}
	l.means = push(l.means, mean)
	if l.added == 0 {
		return 0
	}
	low, high := math.Inf(1), math.Inf(-1)
	for _, d := range l.days[:min(len(l.days), (l.added+day-1)/day)] {
		low, high = min(low, d.low), max(high, d.high)
	}
	return max(0, mean-high, low-mean) / max(levelMargin*(high-low), minChange/math.Sqrt(float64(l.length)))
}

func (l *level) widen(mean float64) {
	d := &l.days[l.added/day%len(l.days)]
	if l.added%day == 0 {
		d.low, d.high = mean, mean
	}
	d.low, d.high = min(d.low, mean), max(d.high, mean)
	l.added++
}

// push appends a value to a window, and drops the oldest one if the window has reached its capacity.
func push(window []float64, v float64) []float64 {
	if len(window) == cap(window) {
		window = window[:copy(window, window[1:])]
	}
	return append(window, v)
}
