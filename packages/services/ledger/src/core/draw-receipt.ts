import { equalBytes, escapeMarkup } from "@coterie/ports";
import { type Entry, entryBytes } from "./entries/entry.ts";
import { type Hash, leafHash, nodeHash } from "./merkle/hashes.ts";
import { inclusionPath, type Range } from "./merkle/subtrees.ts";
import { readReceipt } from "./receipt.ts";
import { readCheckpoint } from "./signatures/checkpoint.ts";
import { readNote } from "./signatures/note.ts";

interface Part {
  readonly range: Range;
  readonly hash: Hash;
}

const width = 640;
const box = { width: 168, height: 40 };
const rowHeight = 68;
const colors = { computed: "#dbeafe", sibling: "#f1f5f9", good: "#dcfce7", bad: "#fee2e2", line: "#94a3b8" };

/**
 * Draws the inclusion proof of a receipt as SVG: the path from the entry up to the signed root, in which each hash is next to
 * its sibling from the receipt. The root is red if the entry does not match. Does not check signatures; use `verifyReceipt` for
 * that. Throws `NoteFormatError`, and `LedgerOptionError` for an invalid entry.
 */
export function drawReceipt(receipt: string, entry: Entry): string {
  const { proof, checkpoint } = readReceipt(receipt);
  const { origin, size, root } = readCheckpoint(readNote(checkpoint).text);
  const ranges = inclusionPath(proof.index, size);
  const steps = ranges.slice(0, proof.hashes.length);
  const height = (steps.length + 1) * rowHeight + 56;
  const yOf = (row: number): number => height - (row + 1) * rowHeight;
  const lines: string[] = [];
  const boxes: string[] = [];
  let computed: Part = {
    range: { start: proof.index, end: proof.index + 1 },
    hash: leafHash(entryBytes(entry)),
  };
  for (const [row, range] of steps.entries()) {
    const sibling = { range, hash: proof.hashes[row]! };
    const [x, y] = [columnOf(computed, sibling), yOf(row)];
    lines.push(lineToParent(width / 2, y, yOf(row + 1)), lineToParent(x, y, yOf(row + 1)));
    boxes.push(partBox(computed, width / 2, y, colors.computed), partBox(sibling, x, y, colors.sibling));
    computed = parentOf(computed, sibling);
  }
  const isProven = equalBytes(computed.hash, root) && ranges.length === proof.hashes.length;
  const top = yOf(steps.length);
  const verdict = isProven ? "matches the signed root" : "does not match the signed root";
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12" text-anchor="middle">`,
    `<title>${escapeMarkup(`Proof that entry ${proof.index} is in ${origin}`)}</title>`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    `<text x="${width / 2}" y="${top - 24}" font-size="14">${escapeMarkup(`${origin}: ${size} entries`)}</text>`,
    `<text x="${width / 2}" y="${top - 8}">${verdict}</text>`,
    ...lines,
    ...boxes,
    partBox(computed, width / 2, top, isProven ? colors.good : colors.bad),
    "</svg>\n",
  ].join("\n");
}

const isLeftOf = (one: Part, other: Part): boolean => one.range.start < other.range.start;

function parentOf(computed: Part, sibling: Part): Part {
  const [left, right] = isLeftOf(computed, sibling) ? [computed, sibling] : [sibling, computed];
  return { range: { start: left.range.start, end: right.range.end }, hash: nodeHash(left.hash, right.hash) };
}

function columnOf(computed: Part, sibling: Part): number {
  const aside = box.width + 40;
  return width / 2 + (isLeftOf(computed, sibling) ? aside : -aside);
}

function lineToParent(x: number, from: number, to: number): string {
  return `<path d="M${x} ${from}L${width / 2} ${to + box.height}" stroke="${colors.line}" fill="none"/>`;
}

function partBox({ range: { start, end }, hash }: Part, x: number, y: number, fill: string): string {
  const name = end - start === 1 ? `entry ${start}` : `entries ${start} to ${end - 1}`;
  const digits = Buffer.from(hash).toString("hex").slice(0, 12);
  return [
    `<rect x="${x - box.width / 2}" y="${y}" width="${box.width}" height="${box.height}" rx="6" fill="${fill}"/>`,
    `<text x="${x}" y="${y + 17}">${name}</text>`,
    `<text x="${x}" y="${y + 32}" font-family="monospace" fill="#475569">${digits}</text>`,
  ].join("\n");
}
