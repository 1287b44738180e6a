import { escapeMarkup } from "@coterie/ports";
import { type Validator, type Vote, VoteKind } from "../../gen/bft.ts";
import { ValidatorSet } from "../validators.ts";
import { findEvidence } from "./evidence.ts";
import { Tally } from "./tally.ts";

const kinds = [
  [VoteKind.PROPOSAL, "proposal"],
  [VoteKind.PREVOTE, "prevote"],
  [VoteKind.PRECOMMIT, "precommit"],
] as const;
const colors = ["#0b7285", "#e8590c", "#5f3dc4", "#2b8a3e", "#a61e4d", "#364fc7"];
const cell = { width: 74, height: 26 };
const left = 96;
const top = 52;

/**
 * Draws the votes of one height as an SVG table: the vote of each validator in each round, the result of a quorum, and
 * validators that contradicted themselves. Each block has a color, and nil is grey. `votes` can contain the votes that several
 * members have received.
 */
export function drawHeight(validators: readonly Validator[], votes: readonly Vote[]): string {
  const blocks = [...new Set(votes.map(({ block }) => block))].filter((block) => block !== "");
  const colorOf = (block: string): string =>
    block === "" ? "#868e96" : colors[blocks.indexOf(block) % colors.length]!;
  const rounds = [...new Set(votes.map(({ round }) => round))].sort((a, b) => a - b);
  const guilty = findEvidence(votes);
  const set = new ValidatorSet(validators, []);
  const parts: string[] = [];
  const text = (x: number, y: number, words: string, style = ""): void =>
    void parts.push(`<text x="${x}" y="${y}" ${style}>${escapeMarkup(words)}</text>`);

  for (const [row, { id }] of validators.entries())
    text(8, top + row * cell.height + 17, id, guilty.has(id) ? `fill="#c92a2a" font-weight="bold"` : "");
  text(8, top + validators.length * cell.height + 20, "quorum", `font-weight="bold"`);
  for (const [at, round] of rounds.entries()) {
    const x = left + at * (kinds.length * cell.width + 16);
    text(x, 20, `round ${round}`, `font-weight="bold"`);
    for (const [column, [kind, name]] of kinds.entries()) {
      const cx = x + column * cell.width;
      text(cx + 2, 42, name, `fill="#868e96"`);
      const tally = new Tally(set);
      for (const [row, { id }] of validators.entries()) {
        const cast = votes.filter(
          (vote) => vote.round === round && vote.kind === kind && vote.validator === id,
        );
        const different = [...new Set(cast.map(({ block }) => block))];
        for (const vote of cast) tally.add(vote);
        for (const [i, block] of different.entries()) {
          const width = (cell.width - 6) / different.length;
          const [bx, by] = [cx + i * width, top + row * cell.height];
          parts.push(
            `<rect x="${bx}" y="${by}" width="${width - 2}" height="${cell.height - 4}" rx="4" fill="${colorOf(block)}"/>`,
          );
          text(bx + 5, by + 16, nameOf(block, different.length > 1), `fill="#fff"`);
        }
      }
      if (kind === VoteKind.PROPOSAL) continue;
      const { winner } = tally;
      const y = top + validators.length * cell.height + 20;
      text(
        cx + 5,
        y,
        winner === undefined ? "none" : nameOf(winner, false),
        `fill="${winner === undefined ? "#868e96" : colorOf(winner)}" font-weight="bold"`,
      );
    }
  }
  const width = left + rounds.length * (kinds.length * cell.width + 16);
  const height = top + validators.length * cell.height + 34;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif" font-size="12"><title>Votes of each validator</title><rect width="100%" height="100%" fill="#fff"/>${parts.join("")}</svg>\n`;
}

function nameOf(block: string, isShort: boolean): string {
  return block === "" ? "nil" : block.slice(0, isShort ? 2 : 6);
}
