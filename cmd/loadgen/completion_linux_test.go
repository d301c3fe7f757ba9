package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Tab completion must work in bash and zsh when set up as documented.
func TestCompletion_WorksInBashAndZsh(t *testing.T) {
	bin := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(bin, "loadgen")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		shell []string
		setUp string
	}{
		{[]string{"bash", "--norc", "-i"}, "complete -C loadgen loadgen\n"},
		{[]string{"zsh", "-f", "-i"}, "autoload -Uz compinit bashcompinit; compinit -D -u; bashcompinit; complete -C loadgen loadgen\n"},
	} {
		t.Run(c.shell[0], func(t *testing.T) {
			if _, err := exec.LookPath(c.shell[0]); err != nil {
				t.Skip(err)
			}
			program, user := terminal(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, c.shell[0], c.shell[1:]...)
			cmd.Env = append(os.Environ(), asProgram+"=1", "PATH="+bin+":"+os.Getenv("PATH"), "TERM=dumb", "HOME="+bin, "PS1=ready ")
			cmd.Stdin, cmd.Stdout, cmd.Stderr = program, program, program
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer cmd.Wait()
			defer cmd.Process.Kill()
			program.Close() // so that reads return EOF when the shell exits
			for _, step := range []struct{ await, typed string }{
				{"ready ", c.setUp}, {"ready ", "loadgen run --scenario recover_k\t"}, {"recover_killed", ""},
			} {
				for seen := []byte(nil); !bytes.Contains(seen, []byte(step.await)); {
					b := make([]byte, 4096)
					n, err := user.Read(b)
					if err != nil {
						t.Fatalf("%v before %q, after %q", err, step.await, seen)
					}
					seen = append(seen, b[:n]...)
				}
				if _, err := user.WriteString(step.typed); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
