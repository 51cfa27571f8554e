package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	_ "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	_ "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	optionsv1 "github.com/cassandra-security-manager/csm/protocol/options/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"
	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// protocol describes every protobuf package of CSM, in the order of the names.
func protocol() (out []contract.Block) {
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		if strings.HasPrefix(string(f.Package()), "csm.") {
			out = append(out, messages(f.Messages())...)
			out = append(out, enums(f.Enums())...)
			out = append(out, services(f.Services())...)
		}
		return true
	})
	slices.SortFunc(out, func(a, b contract.Block) int { return strings.Compare(a.Name, b.Name) })
	return out
}

func messages(all protoreflect.MessageDescriptors) (out []contract.Block) {
	for i := range all.Len() {
		m := all.Get(i)
		if m.IsMapEntry() {
			continue // its field says what the map holds
		}
		b := contract.Block{Name: "message " + string(m.FullName()), Facts: reserved(m)}
		for i := range m.Fields().Len() {
			b.Members = append(b.Members, contract.Member{Name: string(m.Fields().Get(i).Name()), Facts: field(m.Fields().Get(i))})
		}
		out = append(append(append(out, b), messages(m.Messages())...), enums(m.Enums())...)
	}
	return out
}

// reserved holds the numbers and names of removed fields. Reusing one would misread old messages.
func reserved(m protoreflect.MessageDescriptor) contract.Facts {
	var out []string
	for i := range m.ReservedRanges().Len() {
		r := m.ReservedRanges().Get(i)
		out = append(out, fmt.Sprintf("%d-%d", r[0], r[1]-1))
	}
	for i := range m.ReservedNames().Len() {
		out = append(out, string(m.ReservedNames().Get(i)))
	}
	return contract.Facts{}.Add("reserved", strings.Join(out, "|"))
}

func field(f protoreflect.FieldDescriptor) contract.Facts {
	facts := contract.Facts{}.Add("number", strconv.Itoa(int(f.Number()))).Add("type", typeOf(f)).AddIf(f.IsList(), "list")
	if f.HasOptionalKeyword() {
		facts = facts.AddIf(true, "presence")
	} else if o := f.ContainingOneof(); o != nil {
		facts = facts.Add("oneof", string(o.Name()))
	}
	if f.JSONName() != string(f.Name()) {
		facts = facts.Add("json", f.JSONName())
	}
	return append(facts, bound(f)...)
}

func typeOf(f protoreflect.FieldDescriptor) string {
	switch {
	case f.IsMap():
		return fmt.Sprintf("map<%s, %s>", typeOf(f.MapKey()), typeOf(f.MapValue()))
	case f.Message() != nil:
		return string(f.Message().FullName())
	case f.Enum() != nil:
		return string(f.Enum().FullName())
	}
	return f.Kind().String()
}

// bound is how large the field may be, by its own definition or by default (shared/bounds).
func bound(f protoreflect.FieldDescriptor) contract.Facts {
	var bytes, items uint32
	switch f.Kind() {
	case protoreflect.StringKind:
		bytes = bounds.DefaultString
	case protoreflect.BytesKind:
		bytes = bounds.DefaultBytes
	}
	if f.IsList() || f.IsMap() {
		items = bounds.DefaultItems
	}
	if own, ok := proto.GetExtension(f.Options(), optionsv1.E_Bound).(*optionsv1.Bound); ok {
		bytes, items = cmp.Or(own.GetMaxBytes(), bytes), cmp.Or(own.GetMaxItems(), items)
	}
	return contract.Facts{}.Add("max-bytes", unlessZero(bytes)).Add("max-items", unlessZero(items))
}

func unlessZero(n uint32) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(int(n))
}

func enums(all protoreflect.EnumDescriptors) (out []contract.Block) {
	for i := range all.Len() {
		e := all.Get(i)
		b := contract.Block{Name: "enum " + string(e.FullName())}
		for i := range e.Values().Len() {
			v := e.Values().Get(i)
			b.Members = append(b.Members,
				contract.Member{Name: string(v.Name()), Facts: contract.Facts{}.Add("number", strconv.Itoa(int(v.Number())))})
		}
		out = append(out, b)
	}
	return out
}

func services(all protoreflect.ServiceDescriptors) (out []contract.Block) {
	for i := range all.Len() {
		s := all.Get(i)
		b := contract.Block{Name: "service " + string(s.FullName())}
		for i := range s.Methods().Len() {
			m := s.Methods().Get(i)
			streams := map[[2]bool]string{{true, false}: "request", {false, true}: "answer",
				{true, true}: "both"}[[2]bool{m.IsStreamingClient(), m.IsStreamingServer()}]
			b.Members = append(b.Members, contract.Member{Name: string(m.Name()), Facts: contract.Facts{}.
				Add("request", string(m.Input().FullName())).Add("answer", string(m.Output().FullName())).Add("streams", streams)})
		}
		out = append(out, b)
	}
	return out
}
