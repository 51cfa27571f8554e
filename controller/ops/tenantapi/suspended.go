package tenantapi

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// suspendedOperations also work in a suspended tenant. They are listed by ID, because one verb has several meanings.
var suspendedOperations = slices.Concat(
	// These change nothing.
	strings.Fields(`exportTenant exportAuthority exportCertificate testTenantChannel testPolicy testPolicyVersion testTemplate
		testTemplateVersion planDatabase planMigration planSecureMigration proposeDatabaseRoles
		planRollout planRotation planRetireRotation askClusterHealth resolveTenantChannel`),
	// These keep the rings running.
	strings.Fields(`buildCRLs renewIssuer renewNode resumeNode rejoinNode replaceNode cycleNodeLinks approveNode resumeMigration
		resumeRollout resumeRotation setAsideRotation resumeRemediation unfreezeNode unfreezeCluster unfreezeTenant recoverTenantKeys
		approveRequest denyRequest approveApproval denyApproval cancelApproval cancelJob rekeyIssuer createTenantSilence
		answerOrders retryOrders`),
	// These take the tenant apart.
	strings.Fields(`removeNode forgetNode prepareClusterRelease releaseCluster handOverCluster forgetCluster removeAnchor
		removeCrossCertificate deleteApplication deleteTenantChannel deleteTenantRole deleteReport deleteReportSchedule`),
	// Their handlers need a role on the system.
	strings.Fields(`resumeTenant deleteTenant setTenantQuota`),
)

// systemOperations can destroy a tenant's records, move its keys, or replace a CA that has stopped signing for its nodes.
// During a suspension they need a role on the system, as the suspension did.
var systemOperations = []string{"releaseLegalHold", "shredTenant", "bindTenant", "setSigner", "testSigner", "setCqlAuthority"}

func worksWhileSuspended(ctx context.Context, c *rest.Call) bool {
	if slices.Contains(systemOperations, c.Operation) {
		return rest.Authorize(ctx, c.Permission(), rest.SystemScope) == nil
	}
	return slices.Contains(suspendedOperations, c.Operation)
}
