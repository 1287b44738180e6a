// Finds the branches of a continuous backup, and reads them around missing and damaged objects.

import { type Archive, foreignSegment } from "./archive.ts";
import { WrongKeyError } from "./encryption.ts";
import { type Base, type BaseName, baseName, type Link, segmentName } from "./layout.ts";
import { isDamage } from "./objects.ts";
import { listMerged } from "./stored-segments.ts";

/** If this many segments in a row have another key, the whole branch has. */
const wrongKeysMax = 8;

/** One branch, as it was when it was opened. Its methods note damage, and throw only the bucket's errors. */
export class Branch {
  readonly id: number;
  readonly archive: Archive;
  readonly bases: readonly BaseName[];
  /** The number of the last segment, even if that is damaged or known to be missing. */
  readonly last: number;
  /** The last intact segment. */
  head: Link | undefined;
  /** Why objects could not be read, by their names. */
  readonly damage: Map<string, Error> = new Map();
  readonly #holes: { readonly first: number; readonly last: number }[] = [];
  readonly #links: Map<number, Link> = new Map();
  readonly #bases: Map<BaseName, Base> = new Map();
  #isListed = false;

  private constructor(id: number, archive: Archive, bases: readonly BaseName[], last: number) {
    this.id = id;
    this.archive = archive;
    this.bases = bases;
    this.last = last;
  }

  /** Resolves with undefined if the branch is empty. `known` is a segment of it that need not be read again. */
  static async open(root: Archive, id: number, known?: Link): Promise<Branch | undefined> {
    const archive = root.branch(id);
    const bases = await archive.bases();
    const first = bases.at(-1)?.first ?? 0;
    const last = (await archive.lastNumber(known?.number ?? first)) ?? 0;
    const branch = new Branch(id, archive, bases, Math.max(first, last));
    if (known?.number === last) branch.#links.set(last, known);
    branch.head = await branch.linkUpTo(branch.last);
    return branch.last > 0 ? branch : undefined;
  }

  get isClosed(): boolean {
    return this.head?.number === this.last && this.head.header.isClosed === true;
  }

  /** Finds all missing segments. */
  async list(): Promise<void> {
    if (this.#isListed) return;
    let next = 1;
    for await (const number of this.archive.numbers(0)) {
      if (number > next) this.#holes.push({ first: next, last: number - 1 });
      next = number + 1;
    }
    if (next <= this.last) this.#holes.push({ first: next, last: this.last });
    this.#isListed = true;
  }

  /** The highest number up to `number` that is known to be missing or damaged, or 0. */
  holeUpTo(number: number): number {
    return this.#holes.reduce(
      (highest, { first, last }) => (first <= number ? Math.max(highest, Math.min(last, number)) : highest),
      0,
    );
  }

  /** Throws the error unless it means damage. */
  async noteSegment(number: number, error: unknown): Promise<void> {
    if (!isDamage(error)) throw error;
    // The segments of a merged object fail together.
    const isRepeated = this.damage.get(segmentName(number + 1))?.message === error.message;
    const merged = isRepeated ? (await listMerged(this.archive, number, number)).at(-1) : undefined;
    this.damage.set(segmentName(number), error);
    this.#holes.push({ first: merged?.first ?? number, last: number });
    await this.list();
  }

  /** Throws the error unless it means damage. */
  noteBase(name: BaseName, error: unknown): void {
    if (!isDamage(error)) throw error;
    this.damage.set(baseName(name), error);
  }

  /** Resolves with undefined if the base is damaged. */
  async base(name: BaseName): Promise<Base | undefined> {
    if (this.damage.has(baseName(name))) return undefined;
    try {
      if (!this.#bases.has(name)) this.#bases.set(name, await this.archive.base(name));
    } catch (error) {
      this.noteBase(name, error);
    }
    return this.#bases.get(name);
  }

  /** The last intact segment up to a number. */
  async linkUpTo(highest: number): Promise<Link | undefined> {
    const lowest = this.head?.header.branch?.first ?? 1;
    for (let number = highest, wrongKeys = 0; number >= lowest && wrongKeys < wrongKeysMax;) {
      const hole = this.#holes.find(({ first, last }) => first <= number && number <= last);
      if (hole) number = hole.first - 1;
      else if (this.#links.has(number)) return this.#links.get(number);
      else
        try {
          this.#links.set(number, { number, header: (await this.archive.segment(number)).header });
        } catch (error) {
          await this.noteSegment(number, error);
          if (error instanceof WrongKeyError) wrongKeys++;
        }
    }
    return undefined;
  }

  /** The last intact segment up to a number that completes a point. */
  async pointUpTo(highest: number): Promise<Link | undefined> {
    let link = await this.linkUpTo(highest);
    while (link && !link.header.isPoint) link = await this.linkUpTo(link.number - 1);
    return link;
  }
}

/** Segments that need not be read again, by their branches. */
type Known = ReadonlyMap<number, Link | undefined>;

/** The branches from the id `from` on that have objects, oldest first. Those in `opened` are not read again. */
export async function openBranches(
  root: Archive,
  {
    from = 1,
    opened = [],
    known,
  }: { from?: number; opened?: readonly Branch[]; known?: Known | undefined } = {},
): Promise<Branch[]> {
  const branches: (Branch | undefined)[] = [];
  for (const id of await root.branchIds(from))
    branches.push(opened.find((one) => one.id === id) ?? (await Branch.open(root, id, known?.get(id))));
  return branches.filter((branch) => branch !== undefined);
}

/**
 * The newest branches: enough to find the default one, its predecessor, a base for it, and the branch `needed`. Each restore adds a
 * branch, so a start must not read them all.
 */
export async function openRecent(
  root: Archive,
  known?: Known,
  needed: number = Number.POSITIVE_INFINITY,
): Promise<Branch[]> {
  let opened: Branch[] = [];
  for (let from = Math.min(needed, await root.lastReplaced()); ;) {
    opened = await openBranches(root, { from, opened, known });
    let source = opened.findLast(({ head }) => head?.header.branch?.isSettled);
    let lowest = source?.id ?? 1;
    while (source?.bases.length === 0) {
      const { id, head } = source;
      lowest = head?.header.branch?.parent.branch ?? 1;
      source = opened.find((one) => one.id === lowest && one.id < id);
    }
    if (lowest >= from) return opened;
    // Growing steps keep the listings few if many branches have no base.
    from = Math.max(1, Math.min(lowest, from - opened.length));
  }
}

export interface Point extends Link {
  readonly branch: Branch;
}

/** A base, and for each branch on the way the segments from `first` to a point. */
export interface Route {
  readonly base: Base;
  readonly legs: readonly (Point & { readonly first: number })[];
}

/** The routes to a point on which no damage is known, shortest first. */
export async function* routesTo(branches: readonly Branch[], point: Point): AsyncIterable<Route> {
  const { branch, number } = point;
  const { run } = point.header;
  const isOpen = (first: number): boolean => first > branch.holeUpTo(number);
  for (const name of branch.bases.toReversed()) {
    if (name.first < run.first || name.first > number || !isOpen(name.first)) continue;
    const base = await branch.base(name);
    if (!base || base.point > number) continue;
    if (base.run.id === run.id) yield { base, legs: [{ ...point, first: base.first }] };
    else if ((await branch.linkUpTo(base.point))?.header.run.id === base.run.id)
      await branch.noteSegment(number, foreignSegment(branch.archive, number));
  }
  const parent = branches.find(({ id }) => id === run.parent?.branch);
  const fork = isOpen(run.first) && (await parent?.linkUpTo(run.parent!.number));
  if (!fork || fork.number !== run.parent!.number || fork.header.run.id !== run.parent!.run) return;
  for await (const { base, legs } of routesTo(branches, { ...fork, branch: parent! }))
    if (isOpen(run.first)) yield { base, legs: [...legs, { ...point, first: run.first }] };
}
