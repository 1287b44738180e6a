// Replicas that exchange their changes in every form. Each must equal a replica that got every transaction as an update of its own.
import { deepStrictEqual, ok, strictEqual } from "node:assert";
import * as fc from "fast-check";
import { DocumentReplica } from "../../src/document/document-replica.ts";
import { ownUpdate } from "../../src/document/exchange/outgoing.ts";
import { covers } from "../../src/sequence/version.ts";
import {
  boardOf,
  type CodecName,
  type Declared,
  type Edit,
  edit,
  editsIn,
  type Loose,
  themes,
  types,
} from "./boards.ts";
import * as crdt from "./crdt-exact-ids.ts";

const REPLICAS = 4;

interface Program {
  readonly style: Declared | "mixed";
  readonly historyBytesMax: number | undefined;
  readonly listens: boolean;
}

interface Step {
  readonly what: (typeof actions)[number];
  readonly who: number;
  readonly from: number;
  readonly n: number;
  readonly edits: readonly Edit[];
}

export interface Script {
  readonly codec: CodecName;
  readonly history: boolean;
  /** Whether the first replica has no history, whatever the others have. */
  readonly isFirstWithoutHistory: boolean;
  readonly isCrowded: boolean;
  readonly programs: readonly Program[];
  readonly steps: readonly Step[];
}

const actions = ["edit", "burst", "undo", "take", "deliver", "ask", "merge", "reload", "forget"] as const;
const weights = { edit: 12, burst: 1, undo: 2, take: 3, deliver: 5, ask: 8, merge: 2, reload: 2, forget: 1 };

export function scripts(styles: readonly Program["style"][], stepsMax: number): fc.Arbitrary<Script> {
  const who = fc.nat(REPLICAS - 1);
  const rarely = fc.constantFrom(false, false, false, false, true);
  const program = fc.record({
    style: fc.constantFrom(...styles),
    historyBytesMax: fc.constantFrom(undefined, undefined, undefined, 1, 400),
    listens: fc.boolean(),
  });
  const what = fc.constantFrom(...actions.flatMap((one) => Array<Step["what"]>(weights[one]).fill(one)));
  return themes.chain((theme) => {
    const edits = fc.array(editsIn(theme), { minLength: 1, maxLength: 3 });
    return fc.record({
      codec: fc.constantFrom<CodecName>("text", "integer", "json"),
      history: fc.boolean(),
      isFirstWithoutHistory: rarely,
      isCrowded: rarely,
      programs: fc.array(program, { minLength: REPLICAS, maxLength: REPLICAS }),
      steps: fc.array(fc.record({ what, who, from: who, n: fc.nat(59), edits }), {
        maxLength: stepsMax,
        size: "max",
      }),
    });
  });
}

const boards = new Map<string, Loose>();

function boardFor(codec: CodecName, style: Program["style"], who: number): Loose {
  const name = `${codec} ${style} ${style === "mixed" && who}`;
  const declared = (type: string): Declared =>
    style === "mixed"
      ? (["built-in", "custom", "missing"] as const)[(types.indexOf(type) + who) % 3]!
      : style;
  // Without any field, a program could not tell which keys it may remove.
  const kept = (type: string): Declared => (type === "text" ? "built-in" : declared(type));
  return boards.get(name) ?? boards.set(name, boardOf(crdt, codec, kept)).get(name);
}

const crowds = new Map<CodecName, Uint8Array>();

/** A file with packed keys, large sets, and more dots in a counter and a register than a result sends whole. */
function crowded(codec: CodecName): Uint8Array {
  if (crowds.has(codec)) return crowds.get(codec)!;
  const board = boardFor(codec, "built-in", 0);
  const all: Loose = crdt.createDocument(board, { replica: "all" });
  for (let number = 0; number < 10; number++) {
    const one: Loose = crdt.createDocument(board, { replica: `earlier ${number}` });
    const { pages, direct } = one.root;
    const value = (n: number): unknown => (codec === "integer" ? n : `${n}`);
    for (const card of [one.root, pages.at("a")]) {
      card.counter.add(1);
      card.mvRegister.set(value(number));
      for (let n = 0; n < 8; n++) card.orSet.add(value(8 * number + n));
    }
    for (let n = 0; n < 4; n++) direct.counter.at(n + number > 0 ? `${4 * number + n}` : "a").add(1);
    all.apply(one.takeUpdate());
  }
  return crowds.set(codec, all.encode()).get(codec)!;
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

export class ExchangeWorld {
  readonly #script: Script;
  readonly #whole: Loose;
  readonly #documents: Loose[] = [];
  readonly #tracked: ((() => unknown) | undefined)[] = [];
  /** The file with which this epoch began, and each later transaction. */
  #start: Uint8Array | undefined;
  #singles: { readonly writer: string; readonly to: number; readonly update: Uint8Array }[] = [];
  /** All updates and files so far. Any of them may reach any replica, at any time. */
  readonly #sent: Uint8Array[] = [];
  /** For each replica, its earlier versions and their values. */
  #past: [crdt.DocumentVersion, unknown][][] = [];
  #mayLackHistory: boolean;
  #reopened = 0;

  constructor(script: Script) {
    this.#script = script;
    this.#whole = boardFor(script.codec, "built-in", 0);
    this.#start = script.isCrowded ? crowded(script.codec) : undefined;
    this.#mayLackHistory =
      script.isFirstWithoutHistory || script.programs.some(({ historyBytesMax }) => historyBytesMax);
    for (let who = 0; who < REPLICAS; who++) this.#open(who, this.#start);
  }

  run(): void {
    for (const step of this.#script.steps) {
      this[step.what](step);
      const document = this.#documents[step.who];
      this.#past[step.who] ??= [];
      this.#past[step.who]!.push([document.version(), document.value()]);
      if (step.n % 3 === 0) this.#check(step.who);
    }
    this.#settle();
    this.#checkAll();
  }

  #open(who: number, file: Uint8Array | undefined, isNew = false): void {
    const { codec, programs, isFirstWithoutHistory } = this.#script;
    const history = this.#script.history && (who > 0 || !isFirstWithoutHistory);
    const { style, historyBytesMax, listens } = programs[who]!;
    const [board, options] = [
      boardFor(codec, style, who),
      { replica: `writer ${who}${isNew ? `.${++this.#reopened}` : ""}`, history, historyBytesMax },
    ];
    const document = file ? crdt.decodeDocument(board, file, options) : crdt.createDocument(board, options);
    this.#documents[who] = document;
    this.#tracked[who] = listens ? crdt.trackValue(document, (_, next) => next) : undefined;
    if (listens) document.trackUndo();
  }

  /** Runs one transaction, and notes it for the reference. */
  #write(who: number, change: (document: Loose) => void): void {
    const document = this.#documents[who];
    const [state, writer] = [DocumentReplica.stateOf(document), document.replica];
    const { seen } = document.version();
    const from = seen.get(writer) ?? 0;
    change(document);
    const to = state.history.next(writer);
    if (to > from) this.#singles.push({ writer, to, update: ownUpdate(state, writer, from, new Map()) });
  }

  edit({ who, edits }: Step): void {
    this.#write(who, (document) =>
      document.transact((root: Loose) => {
        for (const one of edits) edit(root, this.#script.codec, one);
      }),
    );
  }

  /** More changes than an update joins to a result. */
  burst(step: Step): void {
    for (let at = 0; at < 70; at++) {
      const one = step.edits[at % step.edits.length]!;
      this.edit({ ...step, edits: [{ ...one, n: one.n + at }] });
    }
  }

  undo({ who, n }: Step): void {
    if (this.#tracked[who]) this.#write(who, (document) => document.trackUndo()[n % 4 ? "undo" : "redo"]());
  }

  take({ who, from, n }: Step): void {
    const update = this.#documents[from].takeUpdate();
    if (update) this.#sent.push(update);
    if (update && n % 2) this.#documents[who].apply(update);
  }

  deliver({ who, n }: Step): void {
    if (this.#sent.length > 0) this.#documents[who].apply(this.#sent.at(-1 - (n % this.#sent.length)));
  }

  ask({ who, from, n }: Pick<Step, "who" | "from" | "n">): void {
    const [reader, writer] = [who, from].map((at) => crdt.documentSource(this.#documents[at]));
    const update = writer!.since(reader!.version(), n % 2 ? reader!.summary!() : undefined);
    if (update) this.#sent.push(update);
    // Some answers are late.
    if (update === undefined || n % 5 === 4) return;
    strictEqual(this.#documents[who].apply(update).held, 0);
    ok(!reader!.lacks(writer!.version()));
  }

  merge({ who, from }: Step): void {
    const file = this.#documents[from].encode({ history: this.#script.history });
    this.#sent.push(file);
    strictEqual(this.#documents[who].apply(file).held, 0);
  }

  reload({ who, n }: Step): void {
    const history = this.#script.history && n % 4 > 0;
    this.#mayLackHistory ||= !history;
    this.#open(who, this.#documents[who].encode({ history }), n % 3 === 0);
  }

  /** The first replica discards its history, while the others may have changes that it lacks. */
  forget({ n }: Step): void {
    const [server] = this.#documents;
    if (n % 2) this.#settle();
    const before = server.value();
    const archive = server.forgetForAll();
    if (archive === undefined) return;
    deepStrictEqual(server.value(), before);
    for (const document of this.#documents) document.apply(archive);
    this.#settle();
    this.#start = server.encode();
    this.#singles = [];
    this.#past = [];
    this.#checkAll();
  }

  #settle(): void {
    for (let round = 0; round < 2; round++)
      for (let who = 1; who < REPLICAS; who++) {
        this.ask({ who, from: 0, n: who % 2 });
        this.ask({ who: 0, from: who, n: who % 2 });
      }
  }

  #checkAll(): void {
    const reference = this.#reference(this.#documents[0].version());
    for (const [who, document] of this.#documents.entries()) {
      this.#check(who, reference);
      strictEqual(document.pendingBytes, 0);
      if (this.#script.history) this.#checkPast(who);
    }
  }

  #reference({ seen }: crdt.DocumentVersion): Loose {
    const reference = crdt.createDocument(this.#whole, { replica: "reference" });
    if (this.#start) reference.apply(this.#start);
    for (const { writer, to, update } of this.#singles)
      if (to <= (seen.get(writer) ?? 0)) strictEqual(reference.apply(update).held, 0);
    ok(covers(reference.version().seen, seen));
    return reference;
  }

  #check(who: number, reference: Loose = this.#reference(this.#documents[who].version())): void {
    const { codec, programs } = this.#script;
    const document = this.#documents[who];
    const [file, value] = [document.encode(), document.value()];
    deepStrictEqual(this.#tracked[who]?.() ?? value, value);
    const { style } = programs[who]!;
    // With history, a rich text and a movable list store their deleted content, which the next reader erases.
    if (style === "built-in" && !this.#script.history) {
      deepStrictEqual(value, reference.value());
      strictEqual(hex(file), hex(reference.encode()));
      return;
    }
    const upgraded = crdt.decodeDocument(this.#whole, file);
    deepStrictEqual(upgraded.value(), reference.value());
    strictEqual(hex(upgraded.encode()), hex(reference.encode()));
    deepStrictEqual(value, crdt.decodeDocument(boardFor(codec, style, who), reference.encode()).value());
  }

  #checkPast(who: number): void {
    const { codec, programs } = this.#script;
    const document = this.#documents[who];
    const board = boardFor(codec, programs[who]!.style, who);
    const stored = crdt.decodeDocument(board, document.encode({ history: true }), { history: true });
    // A replica with the same schema has shown the same values.
    const sameStyle = (_: unknown, at: number): boolean => boardFor(codec, programs[at]!.style, at) === board;
    for (const [at, [version, value]] of this.#past.filter(sameStyle).flat().entries())
      try {
        if (at % REPLICAS === who) deepStrictEqual((at % 3 ? document : stored).at(version), value);
      } catch (error) {
        if (!this.#mayLackHistory || !(error instanceof crdt.HistoryNotKeptError)) throw error;
      }
  }
}
