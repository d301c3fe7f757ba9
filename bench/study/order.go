package study

import (
	"math/rand/v2"
	"slices"
)

// balancedOrder returns a random but balanced order in which to run n items, for each repetition
// (block) of a study. The items are configurations or disks. Every n blocks (2n if n is odd) form a
// Williams design:
//
//	block 1   A B D C      each item runs once in each block,
//	block 2   B C A D      once in each position,
//	block 3   C D B A      and once directly after every other item
//	block 4   D A C B      (twice in 2n blocks if n is odd)
//
// The rows and the assignment of items to letters are shuffled with rng. If the last design is
// incomplete, the items still appear in each position equally often, give or take one.
func balancedOrder(rng *rand.Rand, n, blocks int) [][]int {
	rows := make([][]int, 0, blocks)
	for len(rows) < blocks {
		design := williams(n)
		itemOfLetter := rng.Perm(n)
		// A square is n rows that have each letter once in each position. Finishing one square
		// before starting the next keeps the positions balanced.
		squares := slices.Collect(slices.Chunk(design, n)) // one, or two if n is odd
		for _, squareIndex := range rng.Perm(len(squares)) {
			square := squares[squareIndex]
			for _, rowIndex := range rng.Perm(n) {
				rows = append(rows, lettersToItems(square[rowIndex], itemOfLetter))
			}
		}
	}
	return rows[:blocks]
}

func lettersToItems(letters, itemOfLetter []int) []int {
	items := make([]int, len(letters))
	for position, letter := range letters {
		items[position] = itemOfLetter[letter]
	}
	return items
}

// williams returns n orderings of n items, in which each item directly follows every other item
// equally often (a Williams design). For odd n this takes 2n orderings, so the reverse of each
// ordering is appended.
func williams(n int) [][]int {
	firstRow := make([]int, n) // 0, 1, n-1, 2, n-2, …
	for i := 1; i < n; i++ {
		if i%2 == 1 {
			firstRow[i] = (i + 1) / 2 // counts up from 1
		} else {
			firstRow[i] = n - i/2 // counts down from n-1
		}
	}
	rows := make([][]int, 0, 2*n)
	for shift := range n {
		row := make([]int, n)
		for i, item := range firstRow {
			row[i] = (item + shift) % n
		}
		rows = append(rows, row)
	}
	if n%2 == 0 || n == 1 { // a single item is its own reverse
		return rows
	}
	for shift := range n {
		reversed := slices.Clone(rows[shift])
		slices.Reverse(reversed)
		rows = append(rows, reversed)
	}
	return rows
}
