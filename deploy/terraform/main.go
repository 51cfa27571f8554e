// Command terraform-provider-csm manages CSM from Terraform and OpenTofu. docs/guides/terraform.md describes its resources.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
)

func main() {
	newProvider := func() provider.Provider { return csmProvider{} }
	if err := providerserver.Serve(context.Background(), newProvider, providerserver.ServeOpts{Address: "csm.internal/csm/csm"}); err != nil {
		log.Fatal(err)
	}
}
