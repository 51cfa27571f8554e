// Package freeze stops changes on a node, a cluster, a tenant or the whole system, and warns of certificates that would
// expire meanwhile.
package freeze
