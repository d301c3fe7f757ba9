//! A peer (see bench/peer/doc.go) whose store is a single file of message bodies, without framing
//! or checksums. A put reserves a byte range, submits a buffered write to its worker's io_uring
//! (with RWF_DSYNC for synchronous flush) and waits for the completion. Each operation is kept in
//! memory (96 bytes) until the run ends. Times are nanoseconds since the start of the run.
use anyhow::{bail, ensure, Context, Result};
use hdrhistogram::serialization::{interval_log::*, V2DeflateSerializer};
use io_uring::{opcode, types::Fd, IoUring};
use nix::{sys::resource::*, time::ClockId};
use serde_json::{json, Map, Value};
use std::os::unix::prelude::{AsRawFd, FileExt};
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{array, env, fs, fs::File, io, io::Write, process, thread};

const SCHEMA: &str = "commitlab.peer/1";
// A closed loop records only the first two kinds.
const KINDS: [&str; 6] = ["service", "own", "response", "slip", "lag", "sojourn"];
const LONGEST: i64 = 100_000_000_000;
static NEXT: AtomicI64 = AtomicI64::new(0); // number of the next operation
static TAIL: AtomicI64 = AtomicI64::new(0); // offset of the next body
static STOPPED: AtomicI64 = AtomicI64::new(i64::MAX); // when the run was ended early

/// One operation. The first array holds its worker, number, due time, start and end. The second
/// holds its latencies in the order of KINDS, followed by the overhead of measuring them.
type Op = ([i64; 5], [i64; 7]);

fn mix(x: u64) -> u64 {
    let x = (x ^ x >> 30).wrapping_mul(0xbf58476d1ce4e5b9);
    let x = (x ^ x >> 27).wrapping_mul(0x94d049bb133111eb);
    x ^ x >> 31
}

/// Returns a function that generates a worker's message body for a given sequence number.
fn bodies(workload: &Value, worker: u64) -> Result<impl Fn(u64) -> Vec<u8>> {
    let size = workload["body"].as_str().and_then(|text| text.parse::<usize>().ok());
    let size = size.filter(|size| *size >= 32 && workload["compressible"].is_null());
    let size = size.context(format!("workload: got {workload}, want incompressible bodies of a single size of at least 32 bytes"))?;
    let seed = workload["seed"].as_u64().unwrap_or(0);
    let words = std::iter::successors(Some(seed), |x| Some(mix(x.wrapping_add(1))));
    let tables: Vec<u8> = words.skip(1).flat_map(u64::to_le_bytes).take(2 << 16).collect();
    Ok(move |s| {
        let h = mix(mix(seed ^ worker.wrapping_mul(0x9e3779b97f4a7c15)).wrapping_add(s));
        let [a, b] = [0, 32].map(|shift| (mix(h ^ 0xfe) >> shift) as u16 as usize);
        let noise = |i| tables[(a + i) % 65536] ^ tables[65536 + (b + i + (a + i) / 65536) % 65536];
        let head = [seed, worker << 32 | size as u64, s].map(u64::to_be_bytes).concat();
        head.into_iter().chain((0..size - 32).map(noise)).chain(h.to_be_bytes()).collect()
    })
}

fn put(ring: &mut IoUring, file: &File, body: &[u8], flags: i32) -> Result<u64> {
    let offset = TAIL.fetch_add(body.len() as i64, Relaxed) as u64;
    let write = opcode::Write::new(Fd(file.as_raw_fd()), body.as_ptr(), body.len() as u32);
    // SAFETY: body and file outlive the write, whose completion is awaited here.
    unsafe { ring.submission().push(&write.offset(offset).rw_flags(flags).build())? };
    while ring.completion().is_empty() {
        ring.submit_and_wait(1).or_else(|e| if e.kind() == io::ErrorKind::Interrupted { Ok(0) } else { Err(e) })?;
    }
    let written = ring.completion().next().context("no completion")?.result();
    ensure!(written >= 0, "write at offset {offset}: {}", io::Error::from_raw_os_error(-written));
    ensure!(written as usize == body.len(), "write at offset {offset}: wrote {written} of {} bytes", body.len());
    Ok(offset)
}

/// Returns `now` and the calling thread's total CPU time, run delay and voluntary context switches.
fn account(now: i64, schedstat: &File) -> Result<[i64; 4]> {
    let (cpu, mut text) = (Duration::from(ClockId::CLOCK_THREAD_CPUTIME_ID.now()?).as_nanos() as i64, [0; 64]);
    schedstat.read_at(&mut text, 0)?;
    let delay = std::str::from_utf8(&text)?.split(' ').nth(1).context("schedstat has no run delay")?.parse()?;
    Ok([now, cpu, delay, getrusage(UsageWho::RUSAGE_THREAD)?.voluntary_context_switches()])
}

/// Runs one worker's operations, verifies a sample of its messages, and returns the operations.
fn work(plan: &Value, worker: i64, file: &File, now: impl Fn() -> i64) -> Result<Vec<Op>> {
    bind(&plan["workerCpus"])?;
    let [warmup, window, drain, budget] = numbers(plan, ["warmupNs", "durationNs", "drainNs", "maxBytes"]);
    let (rate, body) = (plan["ratePerSecond"].as_f64().unwrap_or(0.), bodies(&plan["workload"], worker as u64)?);
    let flags = if plan["flush"] == "sync" { nix::libc::RWF_DSYNC } else { 0 };
    let (mut ring, schedstat) = (IoUring::new(1)?, File::open("/proc/thread-self/schedstat")?);
    // `free` is when the last operation would have ended if none had started late.
    let (mut ops, mut offsets, mut free, mut own_free) = (vec![], vec![], 0, 0);
    while TAIL.load(Relaxed) < budget {
        let (message, n) = (body(ops.len() as u64), NEXT.fetch_add(1, Relaxed));
        let scheduled = (rate > 0.).then(|| (n as f64 / rate * 1e9) as i64);
        while let left @ 1.. = scheduled.unwrap_or(0).min(warmup + window).min(STOPPED.load(Relaxed)) - now() {
            thread::sleep(Duration::from_nanos((left - 120_000).clamp(0, 20_000_000) as u64));

            thread::yield_now(); // spin for the last 120 µs
        }
        let (before, start) = (account(now(), &schedstat)?, now());
        let due = scheduled.unwrap_or(start);
        if due >= warmup + window || start >= STOPPED.load(Relaxed).min(warmup + window + drain) {
            break;
        }
        offsets.push(put(&mut ring, file, &message, flags)?);
        let end = now();
        let took = end - start;
        let after = if took > 20_000 { account(end, &schedstat)? } else { before };
        let [wall, cpu, delay, blocked] = array::from_fn(|i| after[i] - before[i]);
        let lost = if blocked == 0 { wall - cpu } else { delay };
        let (own, ideal) = ((took - if lost < 2_000 { 0 } else { lost }).max(0), due.max(free));
        (free, own_free) = (ideal + took, due.max(own_free) + own);
        let times = [took, own, end - due, start - due, start - ideal, own_free - due, start - before[0] + now() - end];
        ops.push(([worker, n, due, start, end], times));
    }
    for (s, offset) in offsets.iter().enumerate().step_by(offsets.len() / 64 + 1) {
        let mut got = body(u64::MAX);
        file.read_exact_at(&mut got, *offset)?;
        ensure!(got == body(s as u64), "verify at offset {offset}: not message {s} of worker {worker}");
    }
    Ok(ops)
}

/// Writes the intervals and outliers of the operations, which must be sorted by end time. Returns
/// the number of outliers that were dropped.
fn write_ticks(plan: &Value, mut rest: &[Op], end: i64, drained: i64) -> Result<usize> {
    let [opened, length, over, limit] = numbers(plan, ["warmupNs", "tickNs", "outlierOverNs", "outlierLimit"]);
    let (mut ticks, mut outliers) = (File::create("ticks.jsonl")?, File::create("outliers.jsonl")?);
    let (mut latency, mut encoder, mut dropped) = (File::create("latency.hlog")?, V2DeflateSerializer::new(), 0);
    let mut log = IntervalLogWriterBuilder::new().begin_log_with(&mut latency, &mut encoder)?;
    let limits: Vec<_> = (opened..end).step_by(length as usize).chain([end, drained]).collect();
    for (tick, (&from, &to)) in limits.iter().zip(&limits[1..]).enumerate() {
        let ops = rest.split_off(..rest.partition_point(|([.., end], _)| *end <= to)).unwrap_or_default();
        let (mut extremes, mut listed) = (Map::new(), vec![0; numbers(plan, ["workers"])[0] as usize]);
        for (k, kind) in KINDS.iter().enumerate().filter(|(k, _)| *k < 2 || plan["ratePerSecond"] != 0) {
            let tag = format!("{}.{kind}", plan["ops"][0].as_str().context("plan.json has no ops")?);
            let mut histogram = hdrhistogram::Histogram::<u64>::new_with_max(LONGEST as u64, 3)?;
            let times = || ops.iter().map(|(_, times)| times[k]);
            times().try_for_each(|t| histogram.record(t.min(LONGEST) as u64))?;
            let [at, span] = [from, to - from].map(|ns| Duration::from_nanos(ns as u64));
            log.write_histogram(&histogram, at, span, Tag::new(&tag))?;
            let beyond = times().filter(|t| *t > LONGEST).count();
            extremes.insert(tag, json!({"max_ns": times().max().unwrap_or(0), "over_range": beyond}));
        }
        for &([w, n, due, start, end], _) in ops.iter().filter(|([.., due, _, end], _)| over > 0 && end - due >= over) {
            let line = json!({"tick": tick, "worker": w, "n": n, "dueNs": due, "startNs": start, "endNs": end});
            listed[w as usize] += 1;
            match listed[w as usize] <= limit {
                true => outliers.write_all(format!("{line}\n").as_bytes())?,
                false => dropped += 1,
            }
        }
        let tags = Vec::from_iter(extremes.keys());
        writeln!(ticks, "{}", json!({"fromNs": from, "toNs": to, "tags": tags, "extremes": extremes}))?;
    }
    Ok(dropped)
}

/// Runs the plan in the working directory.
fn bench(target: Value) -> Result<()> {
    let plan: &Value = &serde_json::from_slice(&fs::read("plan.json").context("plan.json")?)?;
    ensure!(plan["schema"] == SCHEMA, "schema: got {}, want {SCHEMA}", plan["schema"]);
    let appends = matches!(plan["scenario"].as_str(), Some("append" | "append_sync")) && plan["dispatch"] == "off";
    let plain = plan["store"].as_object().is_none_or(Map::is_empty);
    ensure!(appends && plain, "only append and append_sync are supported, without dispatch or store settings");
    bind(&plan["serviceCpus"])?;
    let [opened, window, workers, budget] = numbers(plan, ["warmupNs", "durationNs", "workers", "maxBytes"]);
    let file = &fs::create_dir("store").and_then(|_| File::create_new("store/log")).context("create store/log")?;
    let (date, zero) = (UNIX_EPOCH.elapsed()?.as_millis() as u64, Instant::now());
    let now = move || zero.elapsed().as_nanos() as i64;
    thread::spawn(move || (io::copy(&mut io::stdin(), &mut io::sink()), STOPPED.store(now(), Relaxed)));
    let (before, all) = thread::scope(|scope| {
        let threads = Vec::from_iter((0..workers).map(|worker| scope.spawn(move || work(plan, worker, file, now))));
        while now() < opened && !threads.iter().all(|t| t.is_finished()) {
            thread::sleep(Duration::from_millis(1));
        }
        println!("{}", json!({"event": if now() < opened { "ended" } else { "open" }}));
        (used(), Result::<Vec<_>>::from_iter(threads.into_iter().map(|t| t.join().expect("a worker panicked"))))
    });
    let (drained, before, after, mut ops) = (now(), before?, used()?, all?.concat());
    let [cpu, minor, major, written, stored] = array::from_fn(|i| after[i] - before[i]);
    let (end, held) = (STOPPED.load(Relaxed).min(opened + window).min(drained), TAIL.load(Relaxed));
    let busy: i64 = ops.iter().map(|&([.., from, to], _)| (to.min(end) - from.max(opened)).max(0)).sum();
    let (puts, ended) = (ops.len(), ops.iter().filter(|([.., to], _)| (opened..=end).contains(to)).count());
    ops.retain(|([.., due, _, _], _)| *due >= opened);
    ops.sort_unstable_by_key(|([.., to], _)| *to);
    let done = ops.partition_point(|([.., to], _)| *to <= end);
    let slow = ops.iter().filter(|(_, [service, ..])| *service > 20_000).count();
    let taken_out: i64 = ops.iter().map(|(_, [service, own, ..])| service - own).sum();
    let cost: usize = ops.iter().map(|(_, [.., accounting])| *accounting as usize).sum();
    let outcome = json!({
        "schema": SCHEMA, "target": target, "dateMs": date, "openedNs": if end < opened { -1 } else { opened },
        "endNs": end, "drainedNs": drained, "done": done, "late": ops.len() - done, "ended": ended, "busyNs": busy,
        "acknowledged": puts, "outliersDropped": write_ticks(plan, &ops, end, drained)?,
        "cancelled": STOPPED.load(Relaxed) < drained, "endedEarly": (held >= budget).then_some("the log has reached maxBytes"),
        "accounting": {"own": true, "slow_after_ns": 20_000, "looked_into": slow, "taken_out_ns": taken_out,
                       "sources": ["thread CPU clock", "rusage", "run delay"], "cost_ns": cost / ops.len().max(1)},
        "used": {"cpuNs": {"process": cpu}, "minorFaults": minor, "majorFaults": major, "written": written,
                 "stored": stored, "held": held},
    });
    Ok(fs::write("outcome.json", outcome.to_string())?)
}

/// Returns the process's CPU time, minor and major page faults, bytes written to devices and bytes
/// stored. The totals include io_uring's worker threads.
fn used() -> Result<[i64; 5]> {
    let (cpu, u) = (Duration::from(ClockId::CLOCK_PROCESS_CPUTIME_ID.now()?), getrusage(UsageWho::RUSAGE_SELF)?);
    Ok([cpu.as_nanos() as _, u.minor_page_faults(), u.major_page_faults(), u.block_writes() * 512, TAIL.load(Relaxed)])
}

/// Pins the calling thread to the given CPUs, if the plan lists any.
fn bind(cpus: &Value) -> Result<()> {
    let Some(cpus) = cpus.as_str() else { return Ok(()) };
    let done = process::Command::new("taskset").args(["-cp", cpus, &nix::unistd::gettid().to_string()]).status();
    done.context("taskset")?.success().then_some(()).context(format!("pin a thread to CPUs {cpus}"))
}

fn numbers<const N: usize>(plan: &Value, names: [&str; N]) -> [i64; N] {
    names.map(|name| plan[name].as_i64().unwrap_or_else(|| panic!("plan.json: {name}: want a whole number")))
}

fn main() -> Result<()> {
    if let Err(e) = IoUring::new(1) {
        eprintln!("io_uring is unavailable: {e}; sysctl kernel.io_uring_disabled or a container's seccomp filter may forbid it");
        process::exit(3);
    }
    let target = json!({"store": "a file through io_uring", "runtime": "Rust"});
    match (env::args().nth(1).as_deref(), env::args().nth(2)) {
        (Some("check"), None) => println!("built"),
        (Some("info"), None) => println!("{target}"),
        (Some("bench"), Some(dir)) => env::set_current_dir(&dir).context(dir).and_then(|_| bench(target))?,
        (Some("dump"), Some(dir)) => _ = io::copy(&mut File::open(dir + "/store/log")?, &mut io::stdout())?,
        _ => bail!("want check, info, bench DIR or dump DIR"),
    }
    Ok(())
}
