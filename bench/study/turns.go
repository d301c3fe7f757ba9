package study

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"syscall"
	"time"
)

// The speed of a shared machine changes within a fraction of a second, so that two equal runs in a row
// can differ by a fifth. Processes that take turns of a few milliseconds meet the same machine, and each
// still has all CPUs to itself.

const turn = 10 * time.Millisecond

// A process is killed if it takes slowFactor times as long as the first that has a result, so that a very
// slow build does not take hours. A single stall of the disk stays below leastTurnsLimit.
const (
	slowFactor      = 10
	leastTurnsLimit = 5 * time.Second
	turnsLimit      = 5 * time.Minute // while none has a result
)

// A player is a process that takes turns with others.
type player struct {
	cmd *exec.Cmd

	ended   chan struct{} // closed when output and err are complete
	output  bytes.Buffer
	err     error
	tooSlow bool
}

func (p *player) start() error {
	p.cmd.Stdout, p.cmd.Stderr = &p.output, &p.output
	// The group includes any children. If this process dies, the kernel ends a group that is stopped.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := p.cmd.Start(); err != nil {
		return err
	}
	p.ended = make(chan struct{})
	go func() {
		p.err = p.cmd.Wait()
		close(p.ended)
	}()
	return nil
}

func (p *player) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

func (p *player) signal(s syscall.Signal) {
	if !p.hasEnded() {
		_ = syscall.Kill(-p.cmd.Process.Pid, s) // fails if it has just ended
	}
}

// takeTurns runs the players until all have ended. A player that has ended keeps its turn, so that the
// others have the same share of the time throughout.
func takeTurns(ctx context.Context, players []*player, isResult func(output []byte) bool) error {
	for _, p := range players {
		if err := p.start(); err != nil {
			return err
		}
		p.signal(syscall.SIGSTOP)
		defer func() {
			p.signal(syscall.SIGKILL)
			<-p.ended
		}()
	}
	began, limit := time.Now(), turnsLimit
	for running := len(players); running > 0; {
		running = 0
		for _, p := range players {
			p.signal(syscall.SIGCONT)
			time.Sleep(turn)
			p.signal(syscall.SIGSTOP)
			switch elapsed := time.Since(began); {
			case p.hasEnded():
				if limit == turnsLimit && isResult(p.output.Bytes()) {
					limit = max(slowFactor*elapsed, leastTurnsLimit)
				}
			case elapsed > turnsLimit && limit == turnsLimit:
				return fmt.Errorf("%s has not ended within %v", p.cmd, turnsLimit)
			case elapsed > limit:
				p.tooSlow = true
			default:
				running++
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}
