// Package tune searches, within a time budget, for a change of settings that raises the highest rate
// within the objective. For a broker, that is the highest rate without rejections; see
// [BrokerObjective]. A search has two stages. Its first run has the user's current settings, and all
// later runs climb one ladder, which is fitted to that run.
//
// Screening selects a promising change. It measures one [Candidate] after another, starting with
// the repairs, which restore defaults that the user has changed. If time remains, it measures the
// repairs and the best candidates again. If the disk limits the runs, it also measures the current
// settings on a faster emulated disk. Screening alone proves nothing, because the best of many noisy
// results tends to look better than it really is.
//
// Confirmation compares the selected candidate with the current settings in a new study, whose
// number of blocks is fixed in advance. The candidate is recommended only if package compare calls
// it better in this study, and none of its runs failed.
//
// The choice of the next run depends only on the results so far and on the remaining time. A
// [Session] saves both in its result directory, so an interrupted search can be resumed.
//
// # Error rates
//
// The tests simulate 200 searches of 25 minutes for each case below, with 10 candidates. The noise
// is the standard deviation of the logarithm of the ratio of two runs' capacities. In addition, one
// run in 20 reaches only about half of its capacity. Real runs may be noisier.
//
//	true gain                run        noise      searches that recommend it
//	none                     30–60 s    0.1–0.25   at most 5 % recommend anything
//	twofold, by a repair     30 s       0.25       at least 95 %
//	twofold, by a repair     60 s       0.1–0.25   at least 75 %
//	twofold, by any change   45 s       0.25       at least 75 %
//	twofold, by any change   60 s       0.25       at least 55 %; not all are tried
//	30 %, by any change      45 s       0.1        at least 60 %
//
// With 20 minutes and runs of 40 s, at least 75 % find that repair.
// A search without a recommendation therefore does not prove that every change is useless.
package tune
