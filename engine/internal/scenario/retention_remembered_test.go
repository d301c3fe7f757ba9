package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

const day = 24 * hour

// A keeper is the directory of a service that keeps messages for 30 days. It is used on a simulated
// clock.
type keeper struct {
	t    *testing.T
	dir  string
	disk *fakeDisk
}

// newKeeper returns at noon, when the service has written for 20 days.
func newKeeper(t *testing.T) keeper {
	k := keeper{t, newJob(t).dir, &fakeDisk{percent: 10}}
	for range 5 {
		time.Sleep(4 * day)
		k.use(Options{FileReserved: 30 * day}, func(s *Store) {
			for range 8 {
				put(t, s, newMessage("t", 0, text("body", 1000)))
			}
		})
	}
	return k
}

func (k keeper) options(o Options) Options {
	o.CommitLogFileBytes = 4 << 10
	return defaultThresholds(o, k.disk)
}

// use opens the store, calls do, and closes the store. It reports whether a file has been deleted.
func (k keeper) use(o Options, do func(*Store)) (deleted bool) {
	k.t.Helper()
	s, err := Open(k.dir, small(k.options(o)))
	if err != nil {
		k.t.Fatal(err)
	}
	do(s)
	synctest.Wait()
	noErrors(k.t, s.Close())
	return logOf(s).MinOffset() > 0
}

func (k keeper) retentionFile() string { return filepath.Join(k.dir, "config", "retention.json") }

// forget makes the directory look like one of RocketMQ or of an earlier release.
func (k keeper) forget() { noErrors(k.t, os.RemoveAll(k.retentionFile())) }

func (k keeper) checkDefaultIs(want time.Duration) {
	k.t.Helper()
	k.use(Options{}, func(s *Store) {
		if got := s.Options().FileReserved; got != want {
			k.t.Errorf("the default retention time is %v, want %v", got, want)
		}
	})
}

func (k keeper) putOne(s *Store) { put(k.t, s, newMessage("t", 0, "one")) }

// passAfter runs the retention pass of a store that has stayed open for the given time.
func (k keeper) passAfter(s *Store, open time.Duration) {
	stopService(s, "clean")
	noErrors(k.t, s.Flush())
	pass(k.t, s, time.Now().Add(open))
}

func doNothing(*Store) {}

func TestRetention_DefaultDeletesNothingForATool(t *testing.T) {
	for name, run := range map[string]func(keeper) bool{
		"opens and closes": func(k keeper) bool { return k.use(Options{}, doNothing) },
		"puts in the deletion hour": func(k keeper) bool {
			time.Sleep(time.Until(at(1, 4)))
			return k.use(Options{}, func(s *Store) { k.putOne(s); k.passAfter(s, 20*time.Minute) })
		},
		"imports from 03:00 to 05:00": func(k keeper) bool {
			time.Sleep(time.Until(at(1, 2).Add(30 * time.Minute)))
			return k.use(Options{}, func(s *Store) { k.putOne(s); k.passAfter(s, 90*time.Minute) })
		},
		"calls DeleteExpired": func(k keeper) bool {
			return k.use(Options{}, func(s *Store) {
				_, err := s.DeleteExpired()
				noErrors(k.t, err)
			})
		},
		"forgets the other options": func(k keeper) bool { return k.use(Options{ForgetOptions: true}, doNothing) },
		"reads overnight": func(k keeper) bool {
			return k.use(Options{}, func(s *Store) { k.passAfter(s, 16*hour+time.Minute) })
		},
		"opens on a full disk": func(k keeper) bool {
			k.disk.set(95, nil)
			return k.use(Options{}, doNothing)
		},
		"passes resolved options": func(k keeper) bool {
			o, err := small(k.options(Options{})).Resolve()
			noErrors(k.t, err)
			return k.use(o, doNothing)
		},
		"passes the options of an open store": func(k keeper) bool {
			var o Options
			k.use(Options{}, func(s *Store) { o = s.Options() })
			return k.use(o, doNothing)
		},
		"repairs with another retention time": func(k keeper) bool {
			_, err := Repair(k.t.Context(), k.dir, small(k.options(Options{FileReserved: hour})))
			noErrors(k.t, err)
			return false
		},
	} {
		for state, remembered := range map[string]bool{"remembered": true, "not remembered": false} {
			t.Run(name+","+state, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					k := newKeeper(t)
					if !remembered {
						k.forget()
					}
					if run(k) || k.use(Options{}, doNothing) {
						t.Error("a file was deleted")
					}
					if remembered {
						k.checkDefaultIs(30 * day)
					} else if _, err := os.Stat(k.retentionFile()); !errors.Is(err, os.ErrNotExist) {
						t.Errorf("a retention time is remembered: %v", err)
					}
				})
			})
		}
	}
}

func TestRetention_DefaultIsTheLongerOfTheLastOptionAnd72Hours(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKeeper(t)
		for _, c := range []struct{ set, want time.Duration }{{40 * day, 40 * day}, {25 * day, 25 * day}, {hour, 72 * hour}} {
			k.use(Options{FileReserved: c.set}, doNothing)
			k.checkDefaultIs(c.want)
		}
	})
}

func TestRetention_NothingExpiresUntilARetentionTimeIsSet(t *testing.T) {
	for name, forget := range map[string]func(keeper){
		"no file":  keeper.forget,
		"a broker": func(k keeper) { startRocketMQ(k.t, k.dir) },
		"a broker, and then 0.8": func(k keeper) {
			create(k.t, k.dir, "config/retention.json", `{"fileReserved":"72h0m0s","assumed":true}`)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newKeeper(t)
			forget(k)
			time.Sleep(40 * day)
			k.disk.set(91, nil)
			var log warnings
			deleted := k.use(Options{Logger: log.logger()}, func(s *Store) {
				_, err := s.Put(newMessage("t", 0, "rejected"))
				if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), "remembers no retention time") {
					t.Errorf("%s: got %v, want ErrDiskFull with the reason", name, err)
				}
				k.passAfter(s, 16*hour+time.Minute)
			})
			if deleted || log.count("remembers no retention time", "fileReserved") != 1 {
				t.Fatalf("%s: deleted a file: %t; warnings:\n%s", name, deleted, log.String())
			}

			var o Options
			k.disk.set(10, nil)
			k.use(Options{}, func(s *Store) { o = s.Options() })
			o.FileReserved = 72 * hour
			if !k.use(o, doNothing) {
				t.Errorf("%s: the option has deleted no file", name)
			}
			k.checkDefaultIs(72 * hour)
		})
	}
}

// The broker has its own retention time, which may be longer than the remembered one.
func TestRetention_TimeIsForgottenAfterABroker(t *testing.T) {
	for _, repairFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			k := newKeeper(t)
			startRocketMQ(t, k.dir)
			time.Sleep(40 * day)
			if repairFirst {
				_, err := Repair(t.Context(), k.dir, small(k.options(Options{})))
				noErrors(t, err)
			}
			for range 3 {
				if k.use(Options{}, doNothing) {
					t.Fatal("a tool has deleted a file")
				}
				time.Sleep(2 * hour)
			}
			k.checkDefaultIs(0)
			k.use(Options{FileReserved: 30 * day}, doNothing)
			time.Sleep(2 * hour) // until the downtime counts
			if !k.use(Options{}, doNothing) {
				t.Error("the option has deleted no file")
			}
		})
	}
}

func TestOpen_RejectsACorruptRetentionTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKeeper(t)
		intact, err := os.ReadFile(k.retentionFile())
		noErrors(t, err)
		for _, content := range []string{"", "null", "{}", strings.Replace(string(intact), "720h", "320h", 1)} {
			noErrors(t, os.WriteFile(k.retentionFile(), []byte(content), 0o600))
			s, err := Open(k.dir, small(k.options(Options{})))
			if err == nil {
				noErrors(t, s.Close())
			}
			if err == nil || !strings.Contains(err.Error(), "retention.json") {
				t.Errorf("content %q: got %v, want an error that names the file", content, err)
			}
		}
	})
}

func TestOpen_SaysHowToEditAFileThatWasReformatted(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	dir, _ := written(t, o, false)
	create(t, dir, "config/retention.json", "{\n  \"crc32\": \"81b878c6\",\n  \"fileReserved\": \"720h0m0s\"\n}\n")
	mustReject(t, dir, o, `delete the member "crc32"`)
}

func TestDeleteExpired_FreesAFullDiskWithoutWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKeeper(t)
		time.Sleep(35 * day)
		k.disk.set(91, nil)
		k.use(Options{}, func(s *Store) {
			_, err := s.Put(newMessage("t", 0, "rejected"))
			if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), "DeleteExpired") || !strings.Contains(err.Error(), "an hour") {
				t.Errorf("got %v, want ErrDiskFull with the reason and the way out", err)
			}
			if deleted, err := s.DeleteExpired(); deleted.Files == 0 || err != nil {
				t.Errorf("DeleteExpired returned %+v, %v", deleted, err)
			}
		})
	})
}

// openUnableToRemember opens a new store that cannot save its retention time until repair is called
// for its directory, or for a copy.
func openUnableToRemember(t *testing.T) (s *Store, dir string, repair func(dir string)) {
	dir = scratch(t)
	create(t, dir, "config/retention.json.tmp/obstacle", "x")
	s = openUnaudited(t, dir, small(asTool()), "an audit would open it again")
	return s, dir, func(dir string) { noErrors(t, os.RemoveAll(filepath.Join(dir, "config/retention.json.tmp"))) }
}

func wantRetentionTime(t *testing.T, dir string, want time.Duration) {
	t.Helper()
	using(t, dir, small(asTool()), func(s *Store) {
		if got := s.Options().FileReserved; got != want {
			t.Errorf("the retention time is %v, want %v", got, want)
		}
	})
}

func TestRetention_NewStoreRemembers72HoursIfItsFirstOpenCouldNot(t *testing.T) {
	for name, end := range map[string]func(t *testing.T, s *Store, dir string, repair func(string)) string{
		"killed in Open": func(t *testing.T, s *Store, _ string, repair func(string)) string {
			synctest.Wait()
			dir := kill(t, s)
			remove(t, filepath.Join(dir, "commitlog", "00000000000000000000")) // it is created after Open
			repair(dir)
			return dir
		},
		"killed later": func(t *testing.T, s *Store, dir string, repair func(string)) string {
			repair(dir)
			put(t, s, newMessage("t", 0, "one"))
			time.Sleep(time.Minute)
			return kill(t, s)
		},
		"closed": func(t *testing.T, s *Store, dir string, repair func(string)) string {
			synctest.Wait()
			repair(dir)
			put(t, s, newMessage("t", 0, "one"))
			noErrors(t, s.Close())
			return dir
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, dir, repair := openUnableToRemember(t)
				wantRetentionTime(t, end(t, s, dir, repair), 72*hour)
			})
		})
	}
}

func TestRetention_LongerTimeSurvivesAKillDuringOpen(t *testing.T) {
	t.Parallel()
	dir, killed := scratch(t), scratch(t)
	using(t, dir, small(asTool()), func(s *Store) { put(t, s, newMessage("t", 0, "one")) })
	remove(t, filepath.Join(dir, "consumequeue"))
	o := small(Options{FileReserved: 30 * day})
	o.OnArrived = func(message.Topic, int32, int64) { // Open is rebuilding the queue
		noErrors(t, os.CopyFS(killed, os.DirFS(dir)))
	}
	using(t, dir, o, doNothing)
	wantRetentionTime(t, killed, 30*day)
}
