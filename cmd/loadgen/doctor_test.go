package main

import (
	"encoding/json"
	"testing"
	"time"
)

func TestDoctor_ExplainsEachFinding(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	stdout, _, code := call(t, time.Hour, "doctor", "--dir", t.TempDir(), "--format", "json")
	var findings []struct{ Severity, What, Why string }
	if err := json.Unmarshal([]byte(stdout), &findings); err != nil {
		t.Fatalf("%v\n%s", err, stdout)
	}
	problems := 0
	for _, f := range findings {
		if f.What == "" || f.Why == "" {
			t.Errorf("finding without what or why: %+v", f)
		}
		if f.Severity == "problem" {
			problems++
		}
	}
	if (code == exitFailed) != (problems > 0) {
		t.Errorf("exit code is %d with %d problems", code, problems)
	}
}
