import { escapeMarkup } from "@coterie/ports";
import type { ChainHeader } from "./headers/chain-header.ts";
import type { HeaderChain } from "./headers/header-chain.ts";

export interface DrawOptions {
  /** The title of the drawing. */
  readonly title?: string;
  /** Returns the text below a block. Default: the start of its hash. */
  readonly label?: (block: ChainHeader) => string;
  /** Number of heights to draw, from the end. Default: 12. */
  readonly heights?: number;
}

type Drawn = Pick<HeaderChain, "best" | "tips" | "counts">;

const [boxWidth, boxHeight, stepX, stepY, margin] = [64, 30, 96, 74, 20];

const style = `
svg{background:#fff;--ink:#24292f;--paper:#fff;--line:#8c959f;--best:#0969da;--lost:#cf222e}
@media(prefers-color-scheme:dark){svg{background:#0d1117;--ink:#e6edf3;--paper:#0d1117;--best:#58a6ff;--lost:#ff7b72}}
text{font:12px system-ui,sans-serif;fill:var(--ink);text-anchor:middle}
path{fill:none;stroke:var(--line);stroke-width:1.5}
rect{fill:var(--paper);stroke:var(--best);stroke-width:2}
.lost{stroke:var(--lost);stroke-dasharray:5 4}
.work{text-anchor:start}`;

/** The part of a branch that is not shared with an earlier branch. */
interface Branch {
  readonly blocks: readonly ChainHeader[];
  readonly row: number;
}

/** Returns the best branch first. Each other branch gets the first row with enough space. */
function branchesOf(headers: Drawn, from: number): Branch[] {
  const tips = [...headers.tips].filter((tip) => tip.height >= from && tip !== headers.best);
  const drawn = new Set<ChainHeader>();
  const ends: number[][] = [];
  return [headers.best, ...tips].map((tip) => {
    const blocks: ChainHeader[] = [];
    for (let at: ChainHeader | undefined = tip; at && at.height >= from && !drawn.has(at); at = at.parent) {
      drawn.add(at);
      blocks.unshift(at);
    }
    const [first, last] = [blocks[0]!.height, tip.height];
    const isFree = (taken: readonly number[]): boolean =>
      !taken.some((height) => height >= first - 1 && height <= last);
    let row = ends.findIndex(isFree);
    if (row < 0) row = ends.push([]) - 1;
    ends[row]!.push(...blocks.map(({ height }) => height));
    return { blocks, row };
  });
}

/**
 * Draws the end of a chain as SVG: blocks from left to right by height, with the best branch at the top and other branches
 * below. The total work follows the last block of each branch.
 */
export function drawChain(headers: Drawn, options: DrawOptions = {}): string {
  const { title = "Blocks of a chain", label = ({ hash }) => `${hash.slice(0, 8)}…`, heights = 12 } = options;
  const from = Math.max(0, headers.best.height - heights + 1);
  const branches = branchesOf(headers, from);
  const rowOf = new Map(branches.flatMap(({ blocks, row }) => blocks.map((block) => [block, row] as const)));
  const x = (block: ChainHeader): number => margin + (block.height - from) * stepX;
  const y = (block: ChainHeader): number => margin + rowOf.get(block)! * stepY;
  const parts: string[] = [];
  for (const { blocks } of branches) {
    for (const block of blocks) {
      const { parent } = block;
      if (parent && rowOf.has(parent)) {
        const [x1, y1, x2, y2] = [
          x(parent) + boxWidth,
          y(parent) + boxHeight / 2,
          x(block),
          y(block) + boxHeight / 2,
        ];
        const middle = (x1 + x2) / 2;
        parts.push(`<path d="M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2} ${y2}"/>`);
      }
      const kind = headers.counts(block) ? "" : ' class="lost"';
      parts.push(
        `<rect${kind} x="${x(block)}" y="${y(block)}" width="${boxWidth}" height="${boxHeight}" rx="5"/>`,
        `<text x="${x(block) + boxWidth / 2}" y="${y(block) + 20}">${block.height}</text>`,
        `<text x="${x(block) + boxWidth / 2}" y="${y(block) + boxHeight + 15}">${escapeMarkup(label(block))}</text>`,
      );
    }
    const end = blocks.at(-1)!;
    parts.push(
      `<text class="work" x="${x(end) + boxWidth + 8}" y="${y(end) + 20}">work ${end.work}${headers.counts(end) ? "" : ", lost"}</text>`,
    );
  }
  const rows = Math.max(...branches.map(({ row }) => row)) + 1;
  const last = Math.max(...branches.map(({ blocks }) => blocks.at(-1)!.height));
  const width = 2 * margin + (last - from) * stepX + boxWidth + 120;
  const size = `width="${width}" height="${margin + rows * stepY}" viewBox="0 0 ${width} ${margin + rows * stepY}"`;
  const begin = `<svg xmlns="http://www.w3.org/2000/svg" ${size} role="img">`;
  return [
    begin,
    `<title>${escapeMarkup(title)}</title>`,
    `<style>${style}</style>`,
    ...parts,
    "</svg>",
    "",
  ].join("\n");
}
