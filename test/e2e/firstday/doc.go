// Package firstday follows the README's three commands as a new user does: real programs, a real Cassandra, stores from keytool.
package firstday
