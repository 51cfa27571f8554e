// Command anomalyscore reads a CSV series (timestamp,value) from a file or from standard input, and prints each row with
// the score of CSM's anomaly detector. A score depends only on its row and earlier ones. From 0.5 on it is an alarm.
package main

import (
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/anomaly"
	"github.com/cassandra-security-manager/csm/test/harness/nab"
)

func main() {
	minChange := flag.Float64("min-change", 0, "smallest change that can be unusual")
	flag.Parse()
	if err := run(flag.Args(), *minChange); err != nil {
		fmt.Fprintln(os.Stderr, "anomalyscore:", err)
		os.Exit(1)
	}
}

func run(files []string, minChange float64) (err error) {
	in := os.Stdin
	if len(files) > 1 {
		return errors.New("usage: anomalyscore [-min-change N] [FILE]")
	} else if len(files) == 1 && files[0] != "-" {
		if in, err = os.Open(files[0]); err != nil {
			return err
		}
		defer in.Close()
	}
	out, detector := csv.NewWriter(os.Stdout), anomaly.New(minChange)
	write := func(cells ...string) error { return out.WriteAll([][]string{cells}) }
	if err := write("timestamp", "value", "anomaly_score"); err != nil {
		return err
	}
	return nab.ReadRows(in, func(r nab.Row) error {
		return write(r.Time, strconv.FormatFloat(r.Value, 'f', -1, 64), strconv.FormatFloat(detector.Score(r.Value), 'f', -1, 64))
	})
}
