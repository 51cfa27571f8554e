// Package tools runs the real Medusa, Spark, Spring Boot, DSBulk, sstableloader and cqlsh while CSM secures a ring and
// replaces its CA. It also runs them, and the guide's Java and Node code, with settings from before CSM.
// It needs root, and downloads about 1 GB at its first run.
package tools
