package main

import (
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/boolplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

type attributes = map[string]schema.Attribute

// traits say who sets an attribute, and what a change of it does.
type traits int

const (
	required traits = 1 << iota
	optional
	// computed is set by CSM, and may change with any update.
	computed
	// stable is set by CSM once. Together with optional, CSM chooses the default.
	stable
	// replaces makes a change destroy the resource and create another.
	replaces
	sensitive
)

func (t traits) has(any traits) bool { return t&any != 0 }

func modifiers[T any](t traits, keep, replace T) (all []T) {
	if t.has(stable) {
		all = append(all, keep)
	}
	if t.has(replaces) {
		all = append(all, replace)
	}
	return all
}

func text(t traits, description string) schema.StringAttribute {
	return schema.StringAttribute{Description: description, Required: t.has(required), Optional: t.has(optional),
		Computed: t.has(computed | stable), Sensitive: t.has(sensitive),
		PlanModifiers: modifiers(t, stringplanmodifier.UseStateForUnknown(), stringplanmodifier.RequiresReplace())}
}

func textSet(t traits, description string) schema.SetAttribute {
	return schema.SetAttribute{Description: description, ElementType: types.StringType, Required: t.has(required),
		Optional: t.has(optional), Computed: t.has(computed | stable),
		PlanModifiers: modifiers(t, setplanmodifier.UseStateForUnknown(), setplanmodifier.RequiresReplace())}
}

func flag(t traits, byDefault bool, description string) schema.BoolAttribute {
	return schema.BoolAttribute{Description: description, Optional: true, Computed: true, Default: booldefault.StaticBool(byDefault),
		PlanModifiers: modifiers[planmodifier.Bool](t, nil, boolplanmodifier.RequiresReplace())}
}

func tenantAttribute() schema.Attribute {
	a := text(optional|computed|replaces, "Name of the tenant. Default: default.")
	a.Default = stringdefault.StaticString("default")
	return a
}

func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// orNull returns nil for the zero value, which the API uses for "not set".
func orNull[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

// lastSegment returns the short form of a resource's name.
func lastSegment(name string) string { return name[strings.LastIndex(name, "/")+1:] }

// shortAuthority returns the short name of one of a tenant's authorities, as configurations write it.
func shortAuthority(tenant, name string) *string {
	return orNull(strings.TrimPrefix(name, "tenants/"+tenant+"/authorities/"))
}
