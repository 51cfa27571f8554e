package assess

import "github.com/cassandra-security-manager/csm/controller/inventory"

// placesOf returns the stores, files and ports that hold a certificate with its key.
func placesOf(uses []inventory.Use) (places []string) {
	for _, u := range uses {
		switch {
		case !u.HasKey:
		case u.Source == inventory.Network:
			places = append(places, PortPlace(u.Location, u.Entry))
		default:
			places = append(places, u.Resource+" "+u.Location+" "+u.Entry)
		}
	}
	return places
}
