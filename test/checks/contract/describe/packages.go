package describe

import (
	"bytes"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

const module = "github.com/cassandra-security-manager/csm/"

// packages describes what the packages of shared/ and protocol/ export, from the compiler's own export data.
func packages(source string) ([]contract.Block, error) {
	list := exec.Command("go", "list", "-deps", "-export", "-f", "{{.ImportPath}}\t{{.Export}}", "./shared/...", "./protocol/...")
	list.Dir, list.Stderr = source, os.Stderr
	text, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	files, ours := map[string]string{}, []string{}
	for l := range strings.Lines(string(text)) {
		path, file, _ := strings.Cut(strings.TrimSpace(l), "\t")
		files[path] = file
		if strings.HasPrefix(path, module) {
			ours = append(ours, path)
		}
	}
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if files[path] == "" {
			return nil, fmt.Errorf("no export data of %s: %w", path, errors.ErrUnsupported)
		}
		b, err := os.ReadFile(files[path])
		return io.NopCloser(bytes.NewReader(b)), err
	})
	var out []contract.Block
	for _, path := range ours {
		p, err := from.Import(path)
		if err != nil {
			return nil, err
		}
		out = append(out, exported(p))
	}
	return out, nil
}

func exported(p *types.Package) contract.Block {
	b := contract.Block{Name: strings.TrimPrefix(p.Path(), module)}
	for _, name := range p.Scope().Names() {
		if o := p.Scope().Lookup(name); o.Exported() {
			b.Members = append(b.Members, declaration(o)...)
		}
	}
	return b
}

func declaration(o types.Object) []contract.Member {
	switch o := o.(type) {
	case *types.Const:
		return one("const "+o.Name(), contract.Facts{}.Add("type", text(o.Type())))
	case *types.Var:
		return one("var "+o.Name(), contract.Facts{}.Add("type", text(o.Type())))
	case *types.Func:
		return one("func "+o.Name(), contract.Facts{}.Add("type", text(o.Type())).Add("generic", parameters(o.Signature().TypeParams())))
	case *types.TypeName:
		return typeName(o)
	}
	return nil
}

func one(name string, facts contract.Facts) []contract.Member {
	return []contract.Member{{Name: name, Facts: facts}}
}

// typeName describes a type with its exported fields and methods.
func typeName(o *types.TypeName) []contract.Member {
	name := "type " + o.Name()
	if o.IsAlias() {
		return one(name, contract.Facts{}.Add("is", "alias of "+text(types.Unalias(o.Type()))))
	}
	var out []contract.Member
	switch u := o.Type().Underlying().(type) {
	case *types.Struct:
		out = one(name, contract.Facts{}.Add("is", "struct").Add("generic", parameters(o.Type().(*types.Named).TypeParams())))
		for f := range u.Fields() {
			if f.Exported() {
				out = append(out, one(name+"."+f.Name(), contract.Facts{}.Add("type", text(f.Type())))...)
			}
		}
	case *types.Interface:
		return append(one(name, contract.Facts{}.Add("is", "interface").Add("methods", implementable(o, u))),
			methods(name, types.NewMethodSet(o.Type()))...)
	default:
		out = one(name, contract.Facts{}.Add("is", text(u)))
	}
	return append(out, methods(name, types.NewMethodSet(types.NewPointer(o.Type())))...)
}

func methods(name string, set *types.MethodSet) (out []contract.Member) {
	for m := range set.Methods() {
		if m.Obj().Exported() {
			out = append(out, one(name+"."+m.Obj().Name()+"()", contract.Facts{}.Add("type", text(m.Type())))...)
		}
	}
	return out
}

// implementable names the methods of an interface that other code may implement: one more would break that code. Clients that
// gRPC generates are only called, and grow with their service.
func implementable(o *types.TypeName, i *types.Interface) string {
	var names []string
	for m := range i.Methods() {
		if !m.Exported() {
			return ""
		}
		names = append(names, m.Name())
	}
	if strings.HasPrefix(o.Pkg().Path(), module+"protocol/") && strings.HasSuffix(o.Name(), "Client") {
		return ""
	}
	return strings.Join(names, "|")
}

// parameters are the type parameters of a generic function or type.
func parameters(list *types.TypeParamList) string {
	var out []string
	for p := range list.TypeParams() {
		out = append(out, p.Obj().Name()+" "+text(p.Constraint()))
	}
	return strings.Join(out, ", ")
}

// text prints a type without parameter names, which are not part of the promise.
func text(t types.Type) string {
	return types.TypeString(unnamed(t), func(p *types.Package) string { return p.Name() })
}

func unnamed(t types.Type) types.Type {
	switch t := t.(type) {
	case *types.Pointer:
		return types.NewPointer(unnamed(t.Elem()))
	case *types.Slice:
		return types.NewSlice(unnamed(t.Elem()))
	case *types.Map:
		return types.NewMap(unnamed(t.Key()), unnamed(t.Elem()))
	case *types.Signature:
		return types.NewSignatureType(nil, nil, nil, unnamedTuple(t.Params()), unnamedTuple(t.Results()), t.Variadic())
	}
	return t
}

func unnamedTuple(t *types.Tuple) *types.Tuple {
	var out []*types.Var
	for v := range t.Variables() {
		out = append(out, types.NewParam(token.NoPos, nil, "", unnamed(v.Type())))
	}
	return types.NewTuple(out...)
}
