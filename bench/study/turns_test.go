package study

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"testing"
)

func shellPlayers(scripts ...string) (players []*player) {
	for _, script := range scripts {
		players = append(players, &player{cmd: exec.Command("sh", "-c", script)})
	}
	return players
}

func isDone(output []byte) bool { return bytes.Contains(output, []byte("done")) }

func TestTurns_StopAProcessThatIsFarSlower(t *testing.T) {
	t.Parallel()
	players := shellPlayers("echo done", "sleep 1000 & sleep 1000", "echo broken; exit 1")
	if err := takeTurns(t.Context(), players, isDone); err != nil {
		t.Fatal(err)
	}
	if p := players[0]; p.tooSlow || p.err != nil || !isDone(p.output.Bytes()) {
		t.Errorf("the quick process has the output %q, the error %v and tooSlow %t", &p.output, p.err, p.tooSlow)
	}
	if p := players[1]; !p.tooSlow || !p.hasEnded() { // it ends only when its child has closed the output too
		t.Errorf("the slow process has tooSlow %t and has ended: %t", p.tooSlow, p.hasEnded())
	}
	if p := players[2]; p.tooSlow || p.err == nil {
		t.Errorf("the failing process has the error %v and tooSlow %t", p.err, p.tooSlow)
	}
}

func TestTurns_LeaveNoProcessAfterAnInterrupt(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	players := shellPlayers("sleep 1000", "sleep 1000")
	if err := takeTurns(ctx, players, isDone); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	if !players[0].hasEnded() || !players[1].hasEnded() {
		t.Error("a process is still running")
	}
}
