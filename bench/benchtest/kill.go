package benchtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"slices"
	"syscall"
)

// victimVariable holds a victim as JSON, in the environment of a copy of the test program.
const victimVariable = "COMMITLAB_BENCH_VICTIM"

// A victim is a process that writes a load and is then killed.
type victim struct {
	Store, Dir string
	Load       Load
	Step       Step
}

// writeAndKill leaves dir as a process does that gets SIGKILL right after a step that writes.
func (s Store) writeAndKill(dir string, load Load, step Step) error {
	if s.Process != nil {
		return s.Process.WriteAndKill(dir, load)
	}
	text, err := json.Marshal(victim{s.Name, dir, load, step})
	if err != nil {
		return err
	}
	cmd := exec.Command(os.Args[0], os.Args[1:]...)
	cmd.Env = append(os.Environ(), victimVariable+"="+string(text))
	output, err := cmd.CombinedOutput()
	if !bytes.HasSuffix(output, []byte(victimFinished)) {
		return fmt.Errorf("the writing process ended early: %v\n%s", err, output)
	}
	return nil
}

// victimFinished is the last line that a victim prints if it has written its load.
const victimFinished = "written\n"

// dieIfVictim returns only if this process was not started by writeAndKill.
func dieIfVictim(stores []Store) {
	text, ok := os.LookupEnv(victimVariable)
	if !ok {
		return
	}
	var v victim
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		log.Fatal(err)
	}
	store := stores[slices.IndexFunc(stores, func(s Store) bool { return s.Name == v.Store })]
	opened, err := store.Open(v.Dir, v.Load)
	if err == nil {
		err = opened.Do(v.Step)
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Print(victimFinished)
	log.Fatal(syscall.Kill(os.Getpid(), syscall.SIGKILL))
}
