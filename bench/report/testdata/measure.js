// Returns "measured", followed by a message for each problem on the page: overlapping or clipped
// text, a verdict that is cut off, a table that cannot be copied, or a chart that cannot be saved.
(() => {
  const faults = new Set()
  const short = text => JSON.stringify(text.trim().slice(0, 40))
  if (document.documentElement.scrollWidth > innerWidth) faults.add(`the page is ${document.documentElement.scrollWidth} wide in a window of ${innerWidth}`)
  for (const row of innerWidth > 640 ? document.querySelectorAll(".latencies tbody tr") : []) {
    if (row.innerText.includes("\n")) faults.add(`a copy of the row ${short(row.innerText)} has several lines`)
  }
  for (const verdict of document.querySelectorAll(".latencies .verdict")) {
    if (verdict.getBoundingClientRect().right > verdict.parentElement.getBoundingClientRect().right + 1) faults.add(`${short(verdict.innerText)} leaves its cell`)
  }

  function texts(root) {
    const out = [], walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT)
    while (walker.nextNode()) {
      const node = walker.currentNode, parent = node.parentElement
      // Skip hidden text, text in scrolling containers, and elements that are not drawn in place.
      if (!node.data.trim() || !parent.checkVisibility() || parent.closest(".scroll, title, script, style")) continue
      const range = document.createRange()
      range.selectNodeContents(node)
      for (const box of range.getClientRects()) {
        if (box.width > 0 && box.height > 0) out.push({ text: node.data, box, parent })
      }
    }
    return out
  }

  const all = texts(document.body)
  for (const { text, box, parent } of all) {
    const frame = (parent.closest("figure") || document.body).getBoundingClientRect()
    if (box.left < frame.left - 1 || box.right > frame.right + 1) faults.add(`${short(text)} is clipped at width ${innerWidth}`)
  }
  all.sort((a, b) => a.box.top - b.box.top)
  all.forEach((a, i) => {
    // Allow some vertical overlap, because a text box is taller than its letters.
    for (let j = i + 1; j < all.length && all[j].box.top < a.box.bottom - 0.3 * a.box.height; j++) {
      const b = all[j], across = Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left)
      if (across > 1) faults.add(`${short(a.text)} and ${short(b.text)} overlap`)
    }
  })

  for (const chart of document.querySelectorAll("svg.chart")) {
    if (!chart.parentElement.querySelector("a[download$='.svg'][href^='blob:']")) faults.add(`${short(chart.ariaLabel)} cannot be saved`)
    const frame = chart.getBoundingClientRect()
    for (const text of chart.querySelectorAll("text")) {
      if (text.getBoundingClientRect().right > frame.right + 1) faults.add(`${short(text.textContent)} leaves its chart`)
    }
  }

  // Paper cannot scroll.
  for (const cell of document.querySelectorAll(matchMedia("print").matches ? "td" : ".latencies td, .answer td")) {
    if (cell.getBoundingClientRect().right > cell.closest(".scroll").getBoundingClientRect().right + 1) faults.add(`${short(cell.textContent)} is cut off`)
  }
  return ["measured", ...faults]
})()
