package others

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/benchtest"
)

// runScript builds and starts the Java program. Peers.java describes its commands.
const runScript = "../target/rocketmq/run.sh"

// javaStores builds the Java program if necessary, and returns its stores. If that is impossible, it
// returns none, and says why in a line that benchstat shows above its tables.
func javaStores() []benchtest.Store {
	if output, err := exec.Command(runScript, "peers", "build").CombinedOutput(); err != nil {
		output = bytes.TrimSpace(output)
		lastLine := output[bytes.LastIndexByte(output, '\n')+1:]
		fmt.Printf("omitted: rocketmq and kafka did not run; %s (%v)\n", lastLine, err)
		return nil
	}
	return []benchtest.Store{
		(&jvm{name: "rocketmq", hasKeys: true}).store(),
		(&jvm{name: "kafka"}).store(),
	}
}

// A jvm is a Java process that runs one kind of store, and has at most one log open. It serves all
// benchmarks of that store, so it stays warm. It ends with this process, which closes its input.
type jvm struct {
	name    string
	hasKeys bool

	cmd      *exec.Cmd
	commands io.Writer
	answers  *bufio.Scanner
	stderr   bytes.Buffer
}

func (j *jvm) store() benchtest.Store {
	return benchtest.Store{Name: j.name, Open: j.open, Supports: j.supports, Process: j}
}

func (j *jvm) supports(step benchtest.Step, _ benchtest.Load) bool {
	return step != benchtest.Find || j.hasKeys
}

func (j *jvm) Start(b *testing.B) {
	if j.cmd != nil {
		return
	}
	benchtest.Check(b, j.launch())
	if testing.Short() {
		return
	}
	single := benchtest.Load{BodyBytes: 100, Batch: 1, Queues: 64, Messages: 256_000}
	killed := benchtest.Dir(b)
	benchtest.Check(b, j.WriteAndKill(killed, single))
	for range 8 {
		dir := benchtest.Dir(b)
		benchtest.Check(b, exec.Command("cp", "-r", "--sparse=always", killed+"/.", dir).Run())
		j.warmUpIn(b, dir, single, benchtest.Resume)
	}
	// The JVM compiles a method fully after some ten thousand calls, and again if a new load takes other branches.
	for range 2 {
		j.warmUp(b, benchtest.Load{BodyBytes: 64 << 10, Batch: 1, Queues: 64, Messages: 1280}, benchtest.Write)
		j.warmUp(b, benchtest.Load{BodyBytes: 100, Batch: 100, Queues: 64, Messages: 320_000, NoKeys: true}, benchtest.Write)
		j.warmUp(b, benchtest.Load{BodyBytes: 100, Batch: 100, Queues: 64, Messages: 640_000}, benchtest.Write, benchtest.Replay)
		j.warmUp(b, benchtest.Load{BodyBytes: 1024, Batch: 1, Queues: 64, Messages: 128_000}, benchtest.Write, benchtest.Replay)
		j.warmUp(b, single, benchtest.Write, benchtest.Replay, benchtest.Find)
	}
}

func (j *jvm) warmUp(b *testing.B, load benchtest.Load, steps ...benchtest.Step) {
	j.warmUpIn(b, benchtest.Dir(b), load, steps...)
}

func (j *jvm) warmUpIn(b *testing.B, dir string, load benchtest.Load, steps ...benchtest.Step) {
	_, err := j.open(dir, load)
	benchtest.Check(b, err)
	for _, step := range steps {
		if j.supports(step, load) {
			benchtest.Check(b, j.Do(step))
		}
	}
	benchtest.Check(b, errors.Join(j.Close(), os.RemoveAll(dir)))
}

func (j *jvm) launch() error {
	// The heap has a fixed size, as in the start scripts of both brokers. Their collector, G1, has a lower throughput.
	options := "-Xms2g -Xmx2g -XX:+UseParallelGC -XX:+UseTransparentHugePages -XX:+AlwaysPreTouch"
	if testing.Short() {
		options = "-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1" // starts sooner
	}
	cmd := exec.Command(runScript, "peers", j.name)
	// Without UsePerfData, a killed JVM leaves no file behind.
	cmd.Env = append(os.Environ(), "JAVA_OPTIONS=-XX:-UsePerfData "+options+" "+os.Getenv("JAVA_OPTIONS"))
	cmd.Stderr = &j.stderr
	commands, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	j.cmd, j.commands, j.answers = cmd, commands, bufio.NewScanner(answers)
	return j.send("ping") // so that the start of the JVM is never measured
}

// send runs a command of Peers.java. The JVM ends if the command fails.
func (j *jvm) send(words ...any) error {
	command := fmt.Sprintln(words...)
	if _, err := io.WriteString(j.commands, command); err == nil && j.answers.Scan() {
		return nil
	}
	err := j.cmd.Wait()
	return fmt.Errorf("%s: %s: the JVM has ended (%v)\n%s", j.name, strings.TrimSpace(command), err, &j.stderr)
}

func (j *jvm) open(dir string, load benchtest.Load) (benchtest.Log, error) {
	return j, j.send("open", load.BodyBytes, load.Batch, load.Queues, load.Messages, !load.NoKeys, dir)
}

func (j *jvm) Do(step benchtest.Step) error {
	if step == benchtest.Find {
		return j.send(step, benchtest.Finds)
	}
	return j.send(step)
}

// Close closes the log. The JVM keeps running.
func (j *jvm) Close() error { return j.send("close") }

// CPU reads the process's CPU clock. Java's own figure has a resolution of only 10 ms.
func (j *jvm) CPU() (time.Duration, error) {
	clock := int32(^j.cmd.Process.Pid<<3 | 2) // what clock_getcpuclockid(3) returns
	var used unix.Timespec
	err := unix.ClockGettime(clock, &used)
	return time.Duration(used.Nano()), err
}

func (j *jvm) WriteAndKill(dir string, load benchtest.Load) error {
	victim := &jvm{name: j.name}
	if err := victim.launch(); err != nil {
		return err
	}
	if _, err := victim.open(dir, load); err != nil {
		return err
	}
	if err := victim.Do(benchtest.Write); err != nil {
		return err
	}
	if err := victim.cmd.Process.Kill(); err != nil {
		return err
	}
	if err := victim.cmd.Wait(); !errors.As(err, new(*exec.ExitError)) {
		return fmt.Errorf("%s: the JVM was not killed: %v", j.name, err)
	}
	return nil
}
