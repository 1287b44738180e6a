// A random program with three replicas of one document. It reads little, because a read may unpack keys.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type * as crdt from "../../../src/index.ts";
import { Dice } from "./dice.ts";
import { churn, descend, edit, type Place, read, spoil, varied } from "./edits.ts";
import type { Package } from "./implementation.ts";
import { type Layout, olderLayout, randomLayout, schemaOf } from "./layouts.ts";
import { shown, Trace } from "./trace.ts";

type AnyDocument = crdt.Document<crdt.Schema>;

/** A replica, and what the program keeps of it. */
export interface Replica {
  readonly document: AnyDocument;
  readonly layout: Layout;
  readonly views: Place[];
  readonly stops: (() => void)[];
  undo?: crdt.GroupingUndo;
  tracked?: () => string;
  lastValue?: unknown;
}

const compression: crdt.Compression = {
  compress: (bytes) => deflateRawSync(bytes),
  decompress: (bytes, bytesMax) => inflateRawSync(bytes, { maxOutputLength: bytesMax }),
};
const members = ["ann", "bob", "cy with a long name"];

/** The steps, and how often each is chosen. */
export const weights = {
  edit: 10,
  remove: 4,
  churn: 1,
  transact: 2,
  read: 3,
  keepView: 1,
  value: 1,
  encode: 2,
  reopen: 3,
  openOthers: 2,
  merge: 2,
  sync: 4,
  send: 3,
  deliver: 3,
  undo: 5,
  listen: 1,
  readLate: 1,
  track: 2,
  assign: 2,
  travel: 1,
  forget: 1,
  erase: 1,
};
type Step = keyof typeof weights;

export class Program {
  readonly trace: Trace = new Trace();
  readonly layout: Layout;
  readonly replicas: Replica[];
  readonly #crdt: Package;
  readonly #dice: Dice;
  readonly #older: Layout;
  readonly #schemas = new Map<Layout, crdt.Schema>();
  readonly #options: Omit<crdt.DocumentOptions, "replica">;
  readonly #steps: Step[];
  readonly #updates: Uint8Array[] = [];
  readonly #versions: crdt.DocumentVersion[] = [];
  /** Events and values that the program reads later. */
  readonly #late: (readonly [what: string, value: unknown])[] = [];
  /** The last compressed file, which `apply` cannot read. */
  #compressed: Uint8Array | undefined;
  #opened = 0;

  /** The seed `setup` chooses the schema and the options, and `seed` the steps. */
  constructor(crdt: Package, setup: number, seed: number) {
    const dice = new Dice(~setup);
    this.#crdt = crdt;
    this.#dice = new Dice(seed);
    this.layout = randomLayout(dice);
    this.#older = dice.percent(35) ? olderLayout(dice, this.layout) : this.layout;
    let nowMs = 1_700_000_000_000;
    this.#options = {
      history: dice.percent(18),
      ...(dice.percent(60) && { members }),
      ...(dice.percent(20) && { historyBytesMax: dice.pick([1, 100]) }),
      ...(dice.percent(10) && { partsMax: 2 + dice.below(12) }),
      ...(dice.percent(30) && { nowMs: () => nowMs++ }),
    };
    // A program without some kinds of steps has more of the others, and may never read or unpack everything.
    const kinds = (Object.keys(weights) as Step[]).filter(
      (step) => step === "edit" || this.#dice.percent(60),
    );
    if (this.#options.history) kinds.push("travel", "travel", "travel");
    this.#steps = kinds.flatMap((step) => Array<Step>(weights[step]).fill(step));
    this.trace.note(JSON.stringify([this.layout, this.#older !== this.layout && this.#older, this.#options]));
    this.replicas = members.map((id, at) => this.#create(at === 2 ? this.#older : this.layout, id));
  }

  /** Gives the replicas a past with concurrent edits and removals. */
  fill(): void {
    const dice = this.#dice;
    for (let left = 5 + dice.below(35); left > 0; left--) {
      const replica = this.replicas[dice.pick([0, 0, 0, 1, 1, 2])]!;
      if (dice.percent(10)) this.#sync(replica, dice.pick(this.replicas));
      else this.#edit(replica, this.#rootOf(replica), dice.percent(10) ? 50 : 0);
    }
    if (dice.percent(70)) this.#settle();
    if (dice.percent(12)) this.#forget(this.replicas[0]!);
  }

  /** Lets most replicas begin with a stored file. */
  reopenAll(): void {
    for (const at of this.replicas.keys()) if (this.#dice.percent(85)) this.#step("reopen", at);
  }

  /** Runs up to `stepsMax` steps on the first `replicas` replicas. */
  run(stepsMax: number, replicas: number = this.replicas.length): void {
    const dice = this.#dice;
    for (let left = dice.below(stepsMax + 1); left > 0; left--)
      this.#step(dice.pick(this.#steps), dice.below(1 + dice.below(replicas)));
  }

  /** Reads all that is left of the first `replicas` replicas, in a random order. */
  finish(replicas: number = this.replicas.length): void {
    const reads = this.replicas.slice(0, replicas).flatMap((replica) => {
      const { document, tracked } = replica;
      return Object.entries({
        value: () => this.#value(replica),
        credits: () => this.#dice.percent(30) && this.#crdt.creditsAfterForgetting(document),
        file: () => document.encode(),
        encode: () => document.encode({ history: this.#options.history! }),
        version: () => [document.version(), document.pendingBytes, document.takeUpdate()],
        tracked: () => tracked?.(),
      }).map(
        ([what, call]) =>
          () =>
            void this.trace.call(`${document.replica} ends with ${what}`, call),
      );
    });
    reads.push(() => this.#readLate());
    while (reads.length > 0) reads.splice(this.#dice.below(reads.length), 1)[0]!();
  }

  encode({ document }: Replica, mayCompress = true): Uint8Array | undefined {
    const dice = this.#dice;
    const options = {
      history: this.#options.history! && dice.percent(25),
      ...(mayCompress && dice.percent(5) && { compression }),
    };
    const what = `${document.replica} encodes ${JSON.stringify(options)}`;
    const file = this.trace.call(what, () => document.encode(options));
    if (options.compression) this.#compressed = file;
    return file;
  }

  /** Replaces a replica with one that decodes a file, or applies it while it is empty. Returns false if the file is refused. */
  open(at: number, file: Uint8Array, replica: string, limits: { partsMax?: number } = {}): boolean {
    const dice = this.#dice;
    const layout = dice.percent(15)
      ? this.#older
      : dice.percent(15)
        ? this.layout
        : this.replicas[at]!.layout;
    const how = `${replica} ${layout === this.layout ? "" : "(older) "}${JSON.stringify(limits)}`;
    if (file !== this.#compressed && dice.percent(40)) {
      const empty = this.#create(layout, replica, limits);
      this.#equip(empty);
      if (!this.apply(empty, file, `${how} loads`)) return false;
      this.replicas[at] = empty;
      return true;
    }
    const options = { ...this.#options, ...limits, unsafeReplicaId: replica, compression };
    const decode = (bytes: Uint8Array): boolean => {
      const document = this.#crdt.decodeDocument(this.#schemaOf(layout), bytes, options);
      this.replicas[at] = { document, layout, views: [], stops: [] };
      return true;
    };
    if (!this.trace.call(`${how} decodes`, () => this.#lend(file, decode))) return false;
    this.#equip(this.replicas[at]!);
    return true;
  }

  apply({ document }: Replica, bytes: Uint8Array | undefined, what = `${document.replica} applies`): boolean {
    const apply = (lent: Uint8Array): crdt.ApplyReport => document.apply(lent);
    return bytes !== undefined && this.trace.call(what, () => this.#lend(bytes, apply)) !== undefined;
  }

  /** Passes bytes in the middle of a buffer, and overwrites them afterwards. The `slice` of a Buffer makes no copy. */
  #lend<T>(bytes: Uint8Array, use: (bytes: Uint8Array) => T): T {
    const size = bytes.length + 6;
    const buffer = this.#dice.percent(50) ? Buffer.alloc(size) : new Uint8Array(size);
    buffer.set(bytes, 3);
    try {
      return use(buffer.subarray(3, -3));
    } finally {
      buffer.fill(1);
    }
  }

  #schemaOf(layout: Layout): crdt.Schema {
    if (!this.#schemas.has(layout)) this.#schemas.set(layout, schemaOf(this.#crdt, layout));
    return this.#schemas.get(layout)!;
  }

  #create(layout: Layout, replica: string, limits = {}): Replica {
    const document = this.#crdt.createDocument(this.#schemaOf(layout), {
      ...this.#options,
      ...limits,
      unsafeReplicaId: replica,
    });
    return { document, layout, views: [], stops: [] };
  }

  #equip(replica: Replica): void {
    if (this.#dice.percent(35)) this.#listen(replica);
    if (this.#dice.percent(15)) this.#track(replica);
    if (this.#dice.percent(20)) this.trace.call("its first value", () => this.#value(replica));
    if (this.#dice.percent(10)) this.#keepView(replica);
    if (this.#dice.percent(60))
      replica.undo = replica.document.trackUndo({ removesInserted: this.#dice.percent(30) });
  }

  /** Shows the value, and which objects it shares with the one before. */
  #value(replica: Replica): string {
    const before = replica.lastValue;
    replica.lastValue = replica.document.value();
    return shown(replica.lastValue, before);
  }

  #rootOf({ layout, document }: Replica): Place {
    return { layout, view: document.root, path: [] };
  }

  /** The root, or sometimes a view from earlier. */
  #start(replica: Replica): Place {
    const isKept = replica.views.length > 0 && this.#dice.percent(30);
    return isKept ? this.#dice.pick(replica.views) : this.#rootOf(replica);
  }

  #step(step: Step, at: number): void {
    const [dice, trace, replica] = [this.#dice, this.trace, this.replicas[at]!];
    const { document, layout } = replica;
    const other = dice.pick(this.replicas);
    const call = <T>(call: () => T): T | undefined => trace.call(`${document.replica} ${step}`, call);
    if (dice.percent(30)) this.#versions.push(document.version());
    this.#crdt.beforeStep?.(step, document);
    switch (step) {
      case "edit":
      case "remove":
        this.#edit(replica, this.#start(replica), step === "edit" ? 0 : 50);
        break;
      case "churn":
        if (dice.percent(30))
          call(() => document.transact(() => churn(descend(dice, this.#rootOf(replica), 50, false))));
        break;
      case "transact":
        call(() =>
          document.transact(() => {
            for (const stop of [0, 40, 0]) this.#edit(replica, this.#start(replica), stop);
            if (dice.percent(20)) this.#step(dice.pick(["read", "value"]), at);
          }),
        );
        break;
      case "read":
        call(() => {
          const place = descend(dice, this.#start(replica), 25, false);
          return [place.path, read(dice, place)];
        });
        break;
      case "keepView":
        this.#keepView(replica);
        break;
      case "value": {
        call(() => this.#value(replica));
        const value = replica.lastValue;
        if (value !== undefined && dice.percent(50)) spoil(layout, value);
        else this.#late.push(["an earlier value", value]);
        break;
      }
      case "encode":
        this.encode(replica)?.fill(1);
        break;
      case "reopen":
      case "openOthers": {
        const file = this.encode(step === "reopen" ? replica : other);
        const id = step === "reopen" ? document.replica : `${dice.pick(["a", "z"])}${this.#opened++}`;
        if (file) this.open(at, file, id, dice.percent(6) ? { partsMax: 1 + dice.below(10) } : {});
        break;
      }
      case "merge":
        this.apply(replica, this.encode(other, false));
        break;
      case "sync":
        this.#sync(replica, other);
        break;
      case "send": {
        const update = call(() => this.#crdt.documentSource(document).take());
        if (update) this.#updates.push(update);
        if (dice.percent(50)) this.apply(other, update);
        break;
      }
      case "deliver":
        if (this.#updates.length > 0) this.apply(replica, dice.pick(this.#updates));
        break;
      case "undo": {
        replica.undo ??= document.trackUndo();
        const { undo } = replica;
        for (const turn of dice.pick([["undo"], ["undo", "undo"], ["undo", "redo"], ["redo"]] as const))
          call(() => [turn, undo[turn](), undo.undoDepth, undo.redoDepth]);
        break;
      }
      case "listen":
        if (replica.stops.length > 0 && dice.percent(50)) replica.stops.pop()!();
        else this.#listen(replica);
        break;
      case "readLate":
        this.#readLate();
        break;
      case "track":
        if (replica.tracked === undefined) this.#track(replica);
        call(replica.tracked!);
        break;
      case "assign":
        call(() => this.#assign(replica, other));
        break;
      case "travel":
        call(() => this.#travel(document));
        break;
      case "forget":
        this.#forget(replica);
        break;
      case "erase":
        call(() => (dice.percent(50) ? this.#crdt.eraseHistory : this.#crdt.encodeWithoutHistory)(document));
    }
  }

  #edit({ document }: Replica, from: Place, stopPercent: number): void {
    this.trace.call(`${document.replica} edits`, () => {
      const place = descend(this.#dice, from, stopPercent, stopPercent === 0);
      return `${place.path.join("/")} ${edit(this.#dice, place)}`;
    });
  }

  #keepView(replica: Replica): void {
    this.trace.call(`${replica.document.replica} keeps a view`, () => {
      replica.views.push(descend(this.#dice, this.#rootOf(replica), 30, false));
      return replica.views.at(-1)!.path;
    });
  }

  #sync(to: Replica, from: Replica): void {
    if (to === from) return;
    const [target, source] = [to, from].map(({ document }) => this.#crdt.documentSource(document));
    const hasSummary = this.#dice.percent(20);
    const what = `${from.document.replica} answers ${to.document.replica}`;
    const since = () => source!.since(target!.version(), hasSummary ? target!.summary!() : undefined);
    this.apply(to, this.trace.call(what, since));
  }

  #settle(): void {
    const [first, ...others] = this.replicas as [Replica, ...Replica[]];
    for (const other of others) this.#sync(first, other);
    for (const other of others) this.#sync(other, first);
  }

  #forget(replica: Replica): void {
    const { document } = replica;
    if (this.#dice.percent(70)) this.#settle();
    if (this.#options.members !== undefined && this.#dice.percent(60)) {
      for (const [at, id] of members.entries()) document.observe(id, this.replicas[at]!.document.version());
      this.trace.call(`${document.replica} forgets`, () => document.forget());
      return;
    }
    const update = this.trace.call(`${document.replica} forgets for all`, () => document.forgetForAll());
    if (update) this.#updates.push(update);
    for (const other of this.replicas)
      if (other !== replica && this.#dice.percent(70)) this.apply(other, update);
  }

  #listen(replica: Replica): void {
    const { document } = replica;
    const how = this.#dice.pick(["at once", "late", "late", "never", "paths at once", "and edits"]);
    const what = `${document.replica} listens ${how}`;
    let edits = 2;
    this.trace.note(what);
    const stop = document.onChange((event: crdt.DocumentEvent<{ path: unknown }>) => {
      if (how === "at once") this.trace.call(what, () => event);
      else if (how === "paths at once") this.trace.call(what, () => event.changes.map(({ path }) => path));
      else this.trace.note(`${what}: ${event.origin}`);
      if (how !== "never") this.#late.push([what, event]);
      if (how === "and edits" && edits-- > 0) this.#edit(replica, this.#rootOf(replica), 20);
    });
    replica.stops.push(stop);
  }

  #readLate(): void {
    for (const [what, value] of this.#late.splice(0)) this.trace.call(what, () => value);
  }

  /** React renders a component again if its part of the value is a new object, so the identities count as results. */
  #track(replica: Replica): void {
    const reuse = (before: unknown, next: unknown) => (shown(before) === shown(next) ? before : next);
    const current = this.#crdt.trackValue(replica.document, reuse);
    let last: unknown;
    this.trace.note(`${replica.document.replica} tracks its value`);
    replica.tracked = () => {
      const before = last;
      last = current();
      this.#late.push(["an earlier tracked value", last]);
      return shown(last, before);
    };
    if (this.#dice.percent(50)) this.trace.call("its first read", replica.tracked);
  }

  /** Assigns a variation of what another replica has at a place, so that the target is not read first. */
  #assign(replica: Replica, other: Replica): unknown {
    const source = other.layout === replica.layout ? other : replica;
    const { path, layout } = descend(this.#dice, this.#rootOf(source), 45, false);
    let value: unknown = source.document.value();
    for (const name of path)
      value = Object.hasOwn(value ?? {}, name) ? (value as Record<string, unknown>)[name] : undefined;
    if (value !== undefined) replica.document.assignAt(path, varied(this.#dice, layout, value) as never);
    return path;
  }

  #travel(document: AnyDocument): unknown {
    const [dice, crdt] = [this.#dice, this.#crdt];
    const [version, other] = [0, 1].map(() => dice.pick([...this.#versions, document.version()]));
    const earlier = { content: document, version: version! };
    return dice.pick<() => unknown>([
      () => document.at(version!),
      () => document.diff(version!, other!),
      () => crdt.difference(earlier, { content: document }),
      () => crdt.restore(document, earlier),
      () => crdt.authors(document),
      () => crdt.creditsAfterForgetting(document),
    ])();
  }
}
