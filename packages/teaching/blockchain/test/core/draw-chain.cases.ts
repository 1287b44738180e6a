import test from "ava";
import { drawChain, HeaderChain, regtest } from "../../src/index.ts";
import { headerAfter } from "../support/mined.ts";

/** A chain with branches of these heights: each has the height of its parent, and its length. */
function chainWith(...branches) {
  const chain = new HeaderChain(regtest);
  const tips = [chain.first];
  for (const [i, { from, on = 0, length }] of branches.entries()) {
    let tip = tips[on];
    while (tip.height > from) tip = tip.parent;
    for (let at = 0; at < length; at++)
      tip = chain.add(headerAfter(tip, { time: tip.header.time + 600 + i }), Date.UTC(2025, 0));
    tips.push(tip);
  }
  return chain;
}

function partsOf(svg) {
  const numbers = (text) => text.match(/[\d.]+/g).map(Number);
  const all = (pattern) => [...svg.matchAll(pattern)].map(([, ...groups]) => groups);
  const boxes = all(/<rect( class="lost")? x="(\d+)" y="(\d+)" width="(\d+)" height="(\d+)"/g);
  return {
    boxes: boxes.map(([lost, ...place]) => {
      const [x, y, width, height] = place.map(Number);
      return { isLost: lost !== undefined, x, y, width, height };
    }),
    texts: all(/<text x="(\d+)" y="(\d+)">([^<]*)</g).map(([x, y, text]) => ({
      x: Number(x),
      y: Number(y),
      text,
    })),
    lines: all(/<path d="([^"]+)"/g).map(([path]) => numbers(path)),
    works: all(/<text class="work" x="(\d+)" y="(\d+)">([^<]*)</g).map(([, , text]) => text),
    size: numbers(/viewBox="([^"]+)"/.exec(svg)[1]),
  };
}

test("each block is a box with its height, connected with its parent, and boxes do not overlap", (t) => {
  const chain = chainWith(
    { from: 0, length: 8 },
    { from: 2, on: 1, length: 2 },
    { from: 3, on: 1, length: 2 },
    { from: 6, on: 1, length: 1 },
  );
  const svg = drawChain(chain, { title: "a & b" });
  const { boxes, texts, lines, works, size } = partsOf(svg);
  t.regex(svg, /<title>a &amp; b<\/title>/);
  t.is(boxes.length, 14);
  t.is(boxes.filter(({ isLost }) => isLost).length, 5);
  t.is(lines.length, 13, "all but the first block have a parent");
  const [first] = boxes;
  for (const [i, box] of boxes.entries()) {
    for (const other of boxes.slice(i + 1))
      t.true(Math.abs(box.x - other.x) > box.width || Math.abs(box.y - other.y) > box.height);
    t.true(box.x > 0 && box.y > 0 && box.x + box.width < size[2] && box.y + box.height < size[3]);
    t.is(box.isLost, box.y > first.y, "the best branch is at the top");
    const inside = texts.filter(
      ({ x, y }) => x === box.x + box.width / 2 && y > box.y && y < box.y + box.height,
    );
    t.deepEqual(
      inside.map(({ text }) => Number(text)),
      [(box.x - first.x) / 96],
    );
    const below = texts.filter(
      ({ x, y }) => x === box.x + box.width / 2 && y > box.y + box.height && y < box.y + 74,
    );
    t.is(below.length, 1);
  }
  for (const line of lines) {
    const [x1, y1, x2, y2] = [line[0], line[1], line.at(-2), line.at(-1)];
    t.truthy(boxes.find(({ x, y, width, height }) => x + width === x1 && y + height / 2 === y1));
    t.truthy(boxes.find(({ x, y, height }) => x === x2 && y + height / 2 === y2));
    t.is(x2 - x1, 96 - 64);
    t.deepEqual(line.slice(2, 6), [(x1 + x2) / 2, y1, (x1 + x2) / 2, y2]);
  }
  t.deepEqual(works, ["work 18", "work 10, lost", "work 12, lost", "work 16, lost"]);
  // The last branch fits to the right of the first one, in the same row.
  t.deepEqual([...new Set(boxes.map(({ y }) => y))].length, 3);
  t.is(size[3], 20 + 3 * 74);
});

test("only the last heights are drawn, by default 12", (t) => {
  const chain = chainWith({ from: 0, length: 14 }, { from: 0, length: 2 }, { from: 2, on: 1, length: 1 });
  const heightsIn = (options) =>
    partsOf(drawChain(chain, options))
      .texts.map(({ text }) => text)
      .filter((text) => /^\d+$/.test(text))
      .map(Number);
  t.deepEqual(heightsIn(), [3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 3]);
  t.deepEqual(heightsIn({ heights: 2 }), [13, 14]);
  t.is(partsOf(drawChain(chain, { heights: 2 })).lines.length, 1);
  t.regex(drawChain(chain), new RegExp(`>${chain.best.hash.slice(0, 8)}…<`));
});
