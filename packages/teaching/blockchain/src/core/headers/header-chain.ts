import { deleteOldest } from "@coterie/node-kit";
import { type Chosen, chooseOptions, OptionError } from "@coterie/options";
import { RefusedError } from "../../errors.ts";
import { type HeaderChainOptions, headerChainTable } from "../../options.ts";
import { ancestorOf, type ChainHeader, changeBetween, jumpFrom } from "./chain-header.ts";
import type { Hash } from "./hash.ts";
import { type Header, hashHeader } from "./header.ts";
import { type HeaderRules, validateHeader } from "./rules.ts";
import { workOf } from "./target.ts";

interface TreeEntry extends ChainHeader {
  readonly parent: TreeEntry | undefined;
  /** Number of known headers whose parent is this header. */
  children: number;
}

/** Maximum number of remembered hashes of invalid blocks. */
const condemnedMax = 10_000;

/**
 * All valid headers that were received, as a tree. The best branch is the one with the most total work. If branches have equal
 * work, the branch that arrived first stays the best. Nodes therefore switch only to a branch with more work.
 */
export class HeaderChain {
  readonly rules: HeaderRules;
  readonly #options: Chosen<HeaderChainOptions>;
  readonly #entries: Map<Hash, TreeEntry> = new Map();
  /** The last headers of all branches, in the order of arrival. */
  readonly #tips: Set<TreeEntry> = new Set();
  readonly #condemned: Set<Hash> = new Set();
  /** The best branch, from the first known header. */
  readonly #main: TreeEntry[] = [];

  /** Starts at the genesis header or at a checkpoint. Throws `OptionError`. */
  constructor(rules: HeaderRules, options: HeaderChainOptions = {}) {
    this.rules = rules;
    this.#options = chooseOptions("HeaderChain", options, headerChainTable);
    const { height, header, work } = this.#options.checkpoint ?? { height: 0, header: rules.genesis };
    if (height % rules.difficulty.period !== 0)
      throw new OptionError(
        `checkpoint.height must be a multiple of ${rules.difficulty.period}, not ${height}: the next difficulty depends on the first header of a period.`,
      );
    const root = { hash: hashHeader(header), header, height, work: work ?? workOf(header.bits), children: 0 };
    const entry = Object.assign(root, { parent: undefined, jump: undefined as unknown as ChainHeader });
    entry.jump = entry;
    this.#entries.set(entry.hash, entry);
    this.#tips.add(entry);
    this.#main.push(entry);
  }

  /** The last header of the branch with the most total work. */
  get best(): ChainHeader {
    return this.#main.at(-1)!;
  }

  /** The first known header. */
  get first(): ChainHeader {
    return this.#main[0]!;
  }

  /** Number of known headers on all branches. */
  get size(): number {
    return this.#entries.size;
  }

  /** The last headers of all branches, in the order of arrival. */
  get tips(): Iterable<ChainHeader> {
    return this.#tips;
  }

  get(hash: Hash): ChainHeader | undefined {
    return this.#entries.get(hash);
  }

  /** Returns the header of the best branch at a height. */
  at(height: number): ChainHeader | undefined {
    return this.#main[height - this.first.height];
  }

  /** Whether a header is on the best branch. */
  counts(entry: ChainHeader): boolean {
    return this.at(entry.height) === entry;
  }

  /** Whether a block is known to be invalid, or follows an invalid block. */
  isCondemned(hash: Hash): boolean {
    return this.#condemned.has(hash);
  }

  /**
   * Adds a header whose parent is known. Returns the existing entry if the header is already known. `wallMs` is the current
   * time, `Date.now()`. Throws `RefusedError`, and `OptionError` if the time is missing.
   */
  add(header: Header, wallMs: number): ChainHeader {
    // Without a time, the check for headers from the future would always pass.
    if (typeof wallMs !== "number" || Number.isNaN(wallMs))
      throw new OptionError("`add` needs the current time as its second argument: `Date.now()`.");
    const hash = hashHeader(header);
    const known = this.#entries.get(hash);
    if (known) return known;
    const parent = this.#entries.get(header.previous);
    if (this.#condemned.has(hash) || this.#condemned.has(header.previous)) {
      this.#addCondemned(hash);
      throw new RefusedError("condemned", `Header ${hash} belongs to an invalid block, or follows one.`);
    }
    if (!parent)
      throw new RefusedError(
        "unknown-parent",
        `Header ${hash} follows ${header.previous}, which is unknown. Add the headers in between first.`,
      );
    validateHeader({ header, hash, parent }, this.rules, wallMs);
    const entry: TreeEntry = {
      hash,
      header,
      height: parent.height + 1,
      work: parent.work + workOf(header.bits),
      parent,
      jump: jumpFrom(parent),
      children: 0,
    };
    this.#entries.set(hash, entry);
    parent.children++;
    this.#tips.delete(parent);
    this.#tips.add(entry);
    if (entry.work > this.best.work) this.#switchTo(entry);
    else if (this.size - this.#main.length > this.#options.sidesMax) this.#prune();
    return entry;
  }

  /** Removes a header whose block is invalid, and its descendants. They are rejected if they are added again. */
  condemn(hash: Hash): void {
    const entry = this.#entries.get(hash);
    if (!entry || entry === this.first) return;
    for (const tip of [...this.#tips]) {
      if (ancestorOf(tip, entry.height) !== entry) continue;
      for (let at = tip; at.height >= entry.height && this.#entries.has(at.hash); at = at.parent!) {
        this.#addCondemned(at.hash);
        this.#drop(at);
      }
    }
    if (this.#entries.has(this.best.hash)) return;
    let best: TreeEntry | undefined;
    for (const tip of this.#tips) if (!best || tip.work > best.work) best = tip;
    this.#switchTo(best!);
  }

  #switchTo(entry: TreeEntry): void {
    const { undone, done } = changeBetween(this.best, entry);
    this.#main.length -= undone.length;
    for (const added of done) this.#main.push(added as TreeEntry);
  }

  #addCondemned(hash: Hash): void {
    this.#condemned.add(hash);
    if (this.#condemned.size > condemnedMax) deleteOldest(this.#condemned);
  }

  #drop(entry: TreeEntry): void {
    this.#entries.delete(entry.hash);
    this.#tips.delete(entry);
    const { parent } = entry;
    if (parent && --parent.children === 0 && this.#entries.has(parent.hash)) this.#tips.add(parent);
  }

  /** Removes side branches with the least work. Removing a tenth of the limit at once keeps the average cost low. */
  #prune(): void {
    let spare = Math.ceil(this.#options.sidesMax / 10);
    const tips = [...this.#tips].filter((tip) => tip !== this.best);
    tips.sort((a, b) => (a.work < b.work ? -1 : a.work > b.work ? 1 : 0));
    for (const tip of tips)
      for (let at = tip; at.children === 0 && !this.counts(at) && spare > 0; at = at.parent!, spare--)
        this.#drop(at);
  }
}
