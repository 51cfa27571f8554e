package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// ModifyPlan warns of what destroy leaves behind, refuses changes that CSM cannot make, and plans renewals.
func (r *managed[M]) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	if req.State.Raw.IsNull() {
		return
	}
	old, planned := fieldsOf(req.State.Raw), fieldsOf(req.Plan.Raw)
	changed := func(name string) bool { return !old[name].Equal(planned[name]) }
	if req.Plan.Raw.IsNull() || slices.ContainsFunc([]string{"tenant", "name"}, changed) {
		var id string
		if resp.Diagnostics.Append(req.State.GetAttribute(ctx, path.Root("id"), &id)...); r.destroyWarning != "" {
			resp.Diagnostics.AddWarning("CSM cannot delete "+id, r.destroyWarning)
		}
		return
	}
	// After an import, an attribute that CSM does not report takes the configuration's word.
	_, written := lastWrite[M](ctx, req.Private)
	for _, name := range r.fixed {
		if planned[name].IsFullyKnown() && changed(name) && (written || !old[name].IsNull()) {
			resp.Diagnostics.AddAttributeError(path.Root(name), "CSM cannot change "+name,
				fmt.Sprintf("Restore its value, or create a csm_%s with another name.", r.name))
		}
	}
	if model, ok := modelOf[M](ctx, req.State, &resp.Diagnostics); ok && r.outdated != nil && r.outdated(model) {
		for name, attribute := range r.attributes {
			if attribute.IsComputed() && !attribute.IsOptional() {
				planned[name] = tftypes.NewValue(planned[name].Type(), tftypes.UnknownValue)
			}
		}
		resp.Plan.Raw = tftypes.NewValue(req.Plan.Raw.Type(), planned)
	}
}
