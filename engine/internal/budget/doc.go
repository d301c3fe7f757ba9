// Package budget divides the limited resources of a process among its stores and their parts:
// memory, file descriptors and memory mappings.
package budget
