package config

import (
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// mistake is a problem that has no location yet.
type mistake struct{ message, remedy string }

// setScalar parses text into v. The type of v, never the look of the text, decides how it is parsed.
func setScalar(v reflect.Value, text string) *mistake {
	if u, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
		if err := u.UnmarshalText([]byte(text)); err != nil {
			return mistakeOf(err)
		}
		return nil
	}
	switch {
	case v.Type() == durationType:
		d, err := duration.Parse(text)
		if err != nil {
			return &mistake{fmt.Sprintf("%.60q is not a time span", text),
				"correct the value: write a number and a unit, like 30s, 5m, 6h or 30d"}
		}
		v.SetInt(int64(d))
	case v.Type() == reference:
		if _, err := ParseReference(text); err != nil {
			return mistakeOf(err)
		}
		v.SetString(text)
	case v.Kind() == reflect.String:
		v.SetString(text)
	case v.Kind() == reflect.Bool:
		b, known := booleans[strings.ToLower(text)]
		if !known {
			return &mistake{fmt.Sprintf("%.60q is neither true nor false", text), "correct the value"}
		}
		v.SetBool(b)
	case !setNumber(v, text):
		example := "a whole number, like 1000"
		if v.CanFloat() {
			example = "a number like 1000 or 0.5"
		}
		return &mistake{fmt.Sprintf("%.60q is not a number that fits", text), "correct the value: write " + example + ", without a unit"}
	}
	return nil
}

func mistakeOf(err error) *mistake {
	if f, ok := errors.AsType[*fault.Error](err); ok {
		return &mistake{f.Message, cmp.Or(f.Remedy, "correct the value")}
	}
	return &mistake{err.Error(), "correct the value"}
}

var booleans = map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false}

var (
	// decimal matches 1095, 1_095 and 1095.0, but not 1.000, which is a thousand in many countries.
	decimal = regexp.MustCompile(`^([+-]?\d[\d_]*)(\.00?)?$`)
	// octal matches the numbers whose value differs between decimal and the octal reading of YAML 1.1.
	octal   = regexp.MustCompile(`^[+-]?0[0_]*[1-7]_*[0-7][0-7_]*$`)
	dayUnit = regexp.MustCompile(`(?i)\s*(d|days?)$`)
)

func setNumber(v reflect.Value, text string) bool {
	if v.CanFloat() {
		f, err := strconv.ParseFloat(text, v.Type().Bits())
		v.SetFloat(f)
		return err == nil && !math.IsNaN(f)
	}
	base := 0 // 0x1f, 0o17 and 0b11 name their base
	if m := decimal.FindStringSubmatch(text); m != nil {
		text, base = strings.ReplaceAll(m[1], "_", ""), 10
	}
	if v.CanUint() {
		n, err := strconv.ParseUint(text, base, v.Type().Bits())
		v.SetUint(n)
		return err == nil
	}
	n, err := strconv.ParseInt(text, base, v.Type().Bits())
	v.SetInt(n)
	return err == nil
}
