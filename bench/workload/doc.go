// Package workload describes the load on a store and generates its messages.
//
// A [Spec] is the content of a workload file; builtin/production.yaml explains its fields. [Load]
// also reads the files of the OpenMessaging Benchmark. [Spec.StepLoads] gives the steps of a run.
//
// Each of the [Messages] is a function of a seed and a sequence number, so a run of any length can
// be verified without a copy of its data. Bodies are random and differ from each other, so that a
// disk gains nothing from compression or deduplication unless Spec.Compressible is set.
package workload
