package contract

import "strings"

// What callers send may only become looser; what they are answered may only become richer.
var (
	requestRules = Rules{
		"type": accepted, "enum": accepted, "format": same, "pattern": same, "default": same, "encoding": same, "required": demanded,
		"minimum": least, "minLength": least, "minItems": least, "maximum": most, "maxLength": most, "maxItems": most,
		"closed": demanded, "authenticated": demanded, shape: free,
	}
	answerRules = Rules{
		"type": answered, "enum": told, "format": kept, "pattern": free, "default": free, "encoding": same, "required": always,
		"minimum": free, "minLength": free, "minItems": free, "maximum": free, "maxLength": free, "maxItems": free,
		"closed": free, "authenticated": free, shape: free,
	}
)

const (
	// shape names the schema of a value. Its name is no promise: only its fields are compared.
	shape = "shape"
	// schemaPrefix begins the block of a schema, answerPrefix a member that is part of an answer.
	schemaPrefix = "schema "
	answerPrefix = "answer "
)

// restComparison follows the schemas from the routes that use them.
type restComparison struct {
	was, now map[string]*Block
	// name of the route that is followed.
	name string
	out  []Finding
	done map[[3]string]bool
}

func compareREST(was, now []Block) []Finding {
	r := restComparison{was: byName(was), now: byName(now), done: map[[3]string]bool{}}
	for _, b := range was {
		if strings.HasPrefix(b.Name, schemaPrefix) {
			continue
		}
		n, ok := r.now[b.Name]
		if !ok {
			r.out = append(r.out, Finding{Where: b.Name, What: gone})
			continue
		}
		r.route(b, *n)
	}
	return r.out
}

// route compares the two directions of a route, each by its own rules.
func (r *restComparison) route(was, now Block) {
	r.name = was.Name
	wasIn, wasOut := directions(was)
	nowIn, nowOut := directions(now)
	r.pair("request", was.Name, spaced, wasIn, nowIn)
	r.pair("answer", was.Name, spaced, wasOut, nowOut)
}

func directions(b Block) (request, answer Block) {
	request, answer = Block{Name: b.Name, Facts: b.Facts}, Block{Name: b.Name}
	for _, m := range b.Members {
		if strings.HasPrefix(m.Name, answerPrefix) {
			answer.Members = append(answer.Members, m)
		} else {
			request.Members = append(request.Members, m)
		}
	}
	return request, answer
}

// pair compares two blocks, and then the schemas that their members name.
func (r *restComparison) pair(direction, name string, join func(string, string) string, was, now Block) {
	c := comparison{rules: requestRules, name: join, route: r.name, out: r.out}
	if direction == "answer" {
		c.rules, c.answers = answerRules, true
	}
	c.block(name, was, now)
	r.out = c.out
	for _, m := range was.Members {
		if n, ok := now.Member(m.Name); ok {
			r.schemas(direction, join(name, m.Name), m.Facts, n.Facts)
		}
	}
}

func (r *restComparison) schemas(direction, where string, was, now Facts) {
	a, had := was.Get(shape)
	b, has := now.Get(shape)
	if had != has {
		r.out = append(r.out, Finding{where, "no longer has the fields that it had", r.name})
		return
	}
	key := [3]string{direction, a, b}
	if !had || r.done[key] {
		return
	}
	r.done[key] = true
	from, to := r.was[schemaPrefix+a], r.now[schemaPrefix+b]
	if from == nil || to == nil {
		r.out = append(r.out, Finding{where, "its schema " + a + " or " + b + " is missing in the description", r.name})
		return
	}
	r.pair(direction, direction+" "+a, dotted, *from, *to)
}

func dotted(block, member string) string { return block + "." + member }
